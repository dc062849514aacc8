package main

import (
	"context"
	"fmt"

	v1 "k8s.io/api/core/v1"
	resourceapi "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	gpuDriver   = "gpu.example.com"
	gpusPerNode = 8
)

func init() {
	register(&Workload{
		Name: "devices", Doc: "one ResourceClaim with a selector per pod; 8 devices with unique UUIDs on each node",
		Fit: usual, Init: plainInit, Setup: setupDevices,
		Measure: func(p *Params, i int) *v1.Pod {
			pod := plain(p, i)
			pod.Spec.ResourceClaims = []v1.PodResourceClaim{{Name: "gpu", ResourceClaimName: new(claimName(i))}}
			pod.Spec.Containers[0].Resources.Claims = []v1.ResourceClaim{{Name: "gpu"}}
			return pod
		},
	})
}

func celSelectors(expression string) []resourceapi.DeviceSelector {
	return []resourceapi.DeviceSelector{{CEL: &resourceapi.CELDeviceSelector{Expression: expression}}}
}

func gpuSlice(node int) *resourceapi.ResourceSlice {
	name := nodeName(node)
	slice := &resourceapi.ResourceSlice{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: resourceapi.ResourceSliceSpec{
		Driver: gpuDriver, NodeName: &name, Pool: resourceapi.ResourcePool{Name: name, Generation: 1, ResourceSliceCount: 1},
	}}
	for i := range gpusPerNode {
		slice.Spec.Devices = append(slice.Spec.Devices, resourceapi.Device{
			Name: fmt.Sprintf("gpu-%d", i),
			Attributes: map[resourceapi.QualifiedName]resourceapi.DeviceAttribute{
				"model":         {StringValue: new("a100")},
				"numa":          {IntValue: new(int64(i / 4))},
				"driverVersion": {VersionValue: new("1.2.3")},
				"uuid":          {StringValue: new(fmt.Sprintf("GPU-%08d-0000-0000-0000-%012d", node, i))},
			},
			Capacity: map[resourceapi.QualifiedName]resourceapi.DeviceCapacity{"memory": {Value: q("80Gi")}},
		})
	}
	return slice
}

func setupDevices(ctx context.Context, e *Env) error {
	api := e.cs.ResourceV1()
	class := &resourceapi.DeviceClass{ObjectMeta: metav1.ObjectMeta{Name: gpuDriver},
		Spec: resourceapi.DeviceClassSpec{Selectors: celSelectors(fmt.Sprintf("device.driver == %q", gpuDriver))}}
	if _, err := api.DeviceClasses().Create(ctx, class, metav1.CreateOptions{}); ignoreExists(err) != nil {
		return err
	}
	if err := e.parallel(ctx, e.P.Nodes, func(i int) error {
		_, err := api.ResourceSlices().Create(ctx, gpuSlice(i), metav1.CreateOptions{})
		return ignoreExists(err)
	}); err != nil {
		return err
	}
	selectors := celSelectors(fmt.Sprintf(`device.capacity[%q].memory.compareTo(quantity("40Gi")) >= 0`, gpuDriver))
	return e.parallel(ctx, e.P.Pods, func(i int) error {
		claim := &resourceapi.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Name: claimName(i), Namespace: nsMeasure}}
		claim.Spec.Devices.Requests = []resourceapi.DeviceRequest{
			{Name: "gpu", Exactly: &resourceapi.ExactDeviceRequest{DeviceClassName: gpuDriver, Selectors: selectors}},
		}
		_, err := api.ResourceClaims(nsMeasure).Create(ctx, claim, metav1.CreateOptions{})
		return err
	})
}

// devices checks that each bound pod's claim is reserved for it and has a device of its node that no other claim has.
func (v *verifier) devices(ctx context.Context) error {
	var claims map[string]*resourceapi.ResourceClaim
	owners := map[string]string{}
	for _, pod := range v.pods {
		if len(pod.Spec.ResourceClaims) == 0 {
			continue
		}
		if claims == nil {
			list, err := v.e.cs.ResourceV1().ResourceClaims(nsMeasure).List(ctx, metav1.ListOptions{})
			if err != nil {
				return err
			}
			claims = map[string]*resourceapi.ResourceClaim{}
			for i := range list.Items {
				claims[list.Items[i].Name] = &list.Items[i]
			}
		}
		status := claims[*pod.Spec.ResourceClaims[0].ResourceClaimName].Status
		if status.Allocation == nil || len(status.ReservedFor) != 1 || status.ReservedFor[0].UID != pod.UID {
			v.bad("%s is bound, but its claim is not allocated and reserved for it", pod.Name)
			continue
		}
		for _, result := range status.Allocation.Devices.Results {
			device := result.Pool + "/" + result.Device
			if result.Pool != pod.Spec.NodeName {
				v.bad("%s is on %s, but has device %s", pod.Name, pod.Spec.NodeName, device)
			}
			if other, taken := owners[device]; taken {
				v.bad("%s and %s both have device %s", other, pod.Name, device)
			}
			owners[device] = pod.Name
		}
	}
	return nil
}
