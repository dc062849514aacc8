apiVersion: v1
kind: Pod
metadata: {name: extra}
spec: {containers: [{name: main, image: web, resources: {requests: {cpu: 1500m}}}]}
