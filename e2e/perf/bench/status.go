package main

import (
	"context"
	"encoding/json"
	"fmt"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// nodeUpdateEvery is the period of node updates in the stream. The other updates are to pods.
const nodeUpdateEvery = 5

func init() {
	register(&Workload{
		Name: "status-updates", Doc: "nothing to schedule: --pods status updates of production pods (four in five) and nodes",
		Fit:  fitDefaults(times(3), func(int) int { return 2000 }),
		Node: productionNode,
		Init: func(p *Params, i int) (*v1.Pod, int) {
			pd, at := productionInit(p, i)
			pd.Spec.SchedulerName = "another-scheduler"
			return pd, at
		},
		Update: updateStatus,
		Expect: func(*Params) int { return 0 },
	})
}

// updateStatus sends the i-th status update, as a kubelet would.
func updateStatus(ctx context.Context, e *Env, i int) error {
	options := metav1.PatchOptions{FieldManager: "kubelet"}
	if i%nodeUpdateEvery == 0 || e.P.InitPods == 0 {
		name := nodeName(i / nodeUpdateEvery % e.P.Nodes)
		patch := statusPatch(map[string]any{"conditions": nodeConditions(i)})
		_, err := e.cs.CoreV1().Nodes().Patch(ctx, name, types.StrategicMergePatchType, patch, options, "status")
		return err
	}
	pd, _ := e.W.Init(&e.P, i%e.P.InitPods)
	patch := statusPatch(runningStatus(pd, i))
	_, err := e.cs.CoreV1().Pods(pd.Namespace).Patch(ctx, pd.Name, types.StrategicMergePatchType, patch, options, "status")
	return err
}

func statusPatch(status any) []byte {
	patch, err := json.Marshal(map[string]any{"status": status})
	if err != nil {
		panic(err)
	}
	return patch
}

// nodeConditions returns a healthy node's conditions. The message makes each heartbeat differ from the last.
func nodeConditions(i int) []v1.NodeCondition {
	now := metav1.Now()
	conditions := []v1.NodeCondition{{Type: v1.NodeReady, Status: v1.ConditionTrue, Reason: "KubeletReady",
		Message: fmt.Sprintf("kubelet is posting ready status %d", i), LastHeartbeatTime: now}}
	for _, kind := range []v1.NodeConditionType{v1.NodeMemoryPressure, v1.NodeDiskPressure, v1.NodePIDPressure} {
		conditions = append(conditions, v1.NodeCondition{Type: kind, Status: v1.ConditionFalse,
			Reason: "KubeletHasNo" + string(kind), LastHeartbeatTime: now})
	}
	return conditions
}

// runningStatus returns the status of a running pod whose container has restarted i times.
func runningStatus(pd *v1.Pod, i int) v1.PodStatus {
	now, started, c := metav1.Now(), true, pd.Spec.Containers[0]
	status := v1.PodStatus{Phase: v1.PodRunning, StartTime: &now, HostIP: "10.0.0.1", PodIP: "10.1.0.1",
		ContainerStatuses: []v1.ContainerStatus{{
			Name: c.Name, Image: c.Image, ImageID: fmt.Sprintf("%s@sha256:%064x", c.Image, i),
			ContainerID: fmt.Sprintf("containerd://%064x", i), Ready: true, Started: &started, RestartCount: int32(i),
			State:              v1.ContainerState{Running: &v1.ContainerStateRunning{StartedAt: now}},
			AllocatedResources: c.Resources.Requests, Resources: &c.Resources,
		}}}
	for _, kind := range []v1.PodConditionType{
		v1.PodReadyToStartContainers, v1.PodInitialized, v1.PodReady, v1.ContainersReady, v1.PodScheduled,
	} {
		status.Conditions = append(status.Conditions, v1.PodCondition{Type: kind, Status: v1.ConditionTrue, LastTransitionTime: now})
	}
	return status
}
