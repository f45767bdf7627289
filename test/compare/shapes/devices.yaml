# Dynamic resource allocation. Fields that are valid only beside others each have a shape in which they are.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: class}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
  config: [{opaque: {driver: gpu.example.com, parameters: {a: b}}}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: exact}
spec:
  devices:
    requests: [{name: a, exactly: {deviceClassName: a, tolerations: [{key: a}], capacity: {requests: {memory: 1Gi}}}}]
    constraints: [{requests: [a], matchAttribute: example.com/bus}]
    config: [{requests: [a], opaque: {driver: gpu.example.com, parameters: {a: b}}}]
status:
  allocation:
    devices:
      results: [{request: a, driver: gpu.example.com, pool: a, device: a, shareID: 6ba7b810-9dad-41d1-80b4-00c04fd430c8}]
      config: [{source: FromClaim, opaque: {driver: gpu.example.com, parameters: {a: b}}}]
  reservedFor: [{resource: pods, name: a, uid: a}]
  devices:
  - driver: gpu.example.com
    pool: a
    device: a
    shareID: 6ba7b810-9dad-41d1-80b4-00c04fd430c8
    conditions: [{type: Ready, status: 'True', reason: Done, message: '', lastTransitionTime: '2026-01-01T00:00:00Z'}]
    networkData: {ips: [192.0.2.1/24]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: alternatives}
spec:
  devices:
    requests: [{name: a, firstAvailable: [{name: b, deviceClassName: a, allocationMode: All}]}]
    constraints: [{requests: [a/b], distinctAttribute: example.com/bus}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: template}
spec: {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: local}
spec:
  driver: gpu.example.com
  pool: {name: a, resourceSliceCount: 1}
  nodeName: a
  devices:
  - name: a
    attributes: {model: {version: 1.0.0}}
    capacity: {memory: {value: 1Gi}}
    taints: [{key: a, effect: NoSchedule, timeAdded: '2026-01-01T00:00:00Z'}]
    bindingConditions: [Attached]
    bindingFailureConditions: [Failed]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: shared}
spec:
  driver: nic.example.com
  pool: {name: a, resourceSliceCount: 1}
  perDeviceNodeSelection: true
  devices:
  - name: a
    allNodes: true
    allowMultipleAllocations: true
    capacity:
      bandwidth: {value: '100', requestPolicy: {default: '4', validRange: {min: '2', max: '50', step: '2'}}}
      queues: {value: '8', requestPolicy: {default: '1', validValues: ['1', '2']}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: counters}
spec:
  driver: gpu.example.com
  pool: {name: a, resourceSliceCount: 2}
  nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}
  sharedCounters: [{name: a, counters: {memory: {value: 1Gi}}}]
