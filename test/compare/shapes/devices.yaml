# Dynamic resource allocation.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: compare}
spec: {selectors: [{cel: {expression: device.driver == "example.com"}}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: plain}
spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: plain}
spec: {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: compare}
spec:
  driver: example.com
  nodeName: n1
  pool: {name: a, generation: 1, resourceSliceCount: 1}
  devices: [{name: a, attributes: {model: {string: a}}, capacity: {memory: {value: 1Gi}}}]
