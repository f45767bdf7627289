# Settings, Nodes, Events, and how a cluster is shared.
apiVersion: v1
kind: ConfigMap
metadata:
  name: plain
  finalizers: [example.com/a]
  ownerReferences: [{apiVersion: v1, kind: Secret, name: a, uid: a, controller: true}]
data: {a: b}
binaryData: {c: ZA==}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: fixed}
immutable: true
data: {a: b}
---
apiVersion: v1
kind: Secret
metadata: {name: plain}
data: {a: Yg==}
---
apiVersion: v1
kind: Secret
metadata: {name: tls}
type: kubernetes.io/tls
stringData: {tls.crt: a, tls.key: b}
---
apiVersion: v1
kind: Namespace
metadata: {name: compare-shape}
---
apiVersion: v1
kind: Node
metadata: {name: compare}
spec: {podCIDR: 10.244.77.0/24, taints: [{key: a, value: b, effect: NoSchedule}, {key: node.kubernetes.io/not-ready, effect: NoSchedule}]}
status: {capacity: {cpu: '2'}, addresses: [{type: InternalIP, address: 192.0.2.7}]}
---
apiVersion: v1
kind: Event
metadata: {name: plain}
involvedObject: {kind: Pod, name: a, namespace: compare-event}
reason: Started
type: Normal
---
apiVersion: events.k8s.io/v1
kind: Event
metadata: {name: newer}
regarding: {kind: Pod, name: a, namespace: compare-event}
eventTime: '2020-01-02T03:04:05.000007Z'
action: Start
reason: Started
type: Normal
reportingController: example.com/a
reportingInstance: a
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: plain}
spec: {holderIdentity: a, leaseDurationSeconds: 10}
---
apiVersion: v1
kind: LimitRange
metadata: {name: plain}
spec: {limits: [{type: Container, min: {cpu: 100m}, max: {cpu: '1'}}]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: plain}
spec: {hard: {pods: '5'}, scopes: [NotTerminating]}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: compare}
value: 10
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: compare}
handler: a
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: {name: compare}
spec: {type: Limited, limited: {limitResponse: {type: Queue, queuing: {queues: 16, handSize: 4}}}}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: compare}
spec:
  priorityLevelConfiguration: {name: compare}
  rules:
  - subjects: [{kind: User, user: {name: nobody}}]
    resourceRules: [{verbs: [get], apiGroups: [''], resources: [pods], namespaces: [a]}]
    nonResourceRules: [{verbs: [get], nonResourceURLs: [/healthz]}]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.local.example.com}
spec: {group: local.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 10}
---
apiVersion: v1
kind: Secret
metadata: {name: docker}
type: kubernetes.io/dockerconfigjson
stringData: {.dockerconfigjson: '{}'}
---
apiVersion: v1
kind: LimitRange
metadata: {name: ratios}
spec: {limits: [{type: Pod, min: {cpu: '1'}, max: {cpu: '4'}, maxLimitRequestRatio: {cpu: '2'}}, {type: PersistentVolumeClaim, max: {storage: 1Gi}}]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: selected}
spec:
  hard: {requests.storage: 5Gi}
  scopeSelector: {matchExpressions: [{scopeName: VolumeAttributesClass, operator: In, values: [a]}]}
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: compare-placed}
handler: a
overhead: {podFixed: {cpu: 100m}}
scheduling: {nodeSelector: {a: b}, tolerations: [{key: a, operator: Exists}]}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: compare-accounts}
spec:
  priorityLevelConfiguration: {name: compare}
  rules:
  - subjects: [{kind: ServiceAccount, serviceAccount: {name: nobody, namespace: a}}, {kind: Group, group: {name: nobody}}]
    resourceRules: [{verbs: ['*'], apiGroups: ['*'], resources: ['*'], clusterScope: true}]
