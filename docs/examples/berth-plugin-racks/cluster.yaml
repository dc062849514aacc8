apiVersion: example.com/v1
kind: Rack
metadata: {name: east}
spec: {namespaces: [shop]}
---
apiVersion: v1
kind: Node
metadata: {name: node-1, labels: {example.com/rack: east}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "10"}}
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec: {schedulerName: berth, containers: [{name: app, image: app}]}
---
apiVersion: v1
kind: Pod
metadata: {name: job, namespace: batch}
spec: {schedulerName: berth, containers: [{name: app, image: app}]}
