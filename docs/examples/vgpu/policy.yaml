# Lets only the device plugin write the annotations that assign cards. A scheduler sets them through pods/binding and
# withdraws them through pods/status, which this policy does not match.
# Change the user name if the plugin runs under another ServiceAccount.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vgpu-annotations
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE, UPDATE]}
  matchConditions:
    - name: not-the-device-plugin
      expression: request.userInfo.username != "system:serviceaccount:kube-system:volcano-device-plugin"
  variables:
    - name: before
      expression: "oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
    - name: after
      expression: "has(object.metadata.annotations) ? object.metadata.annotations : {}"
  validations:
    - message: only the scheduler and the device plugin may assign vGPU cards
      expression: >-
        ["vgpu-ids-new", "devices-to-allocate", "vgpu-node", "vgpu-time"].all(name,
          variables.before[?("volcano.sh/" + name)] == variables.after[?("volcano.sh/" + name)])
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vgpu-annotations
spec:
  policyName: vgpu-annotations
  validationActions: [Deny]
