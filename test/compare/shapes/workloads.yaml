# What makes Pods, scales them and guards them.
apiVersion: apps/v1
kind: Deployment
metadata: {name: rolling}
spec:
  replicas: 3
  selector: {matchLabels: {app: a}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 25%}}
  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
status: {replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, observedGeneration: 1}
---
apiVersion: autoscaling/v1
kind: Scale
metadata: {name: scaled}
spec: {replicas: 3}
compare:
  subresource: scale
  needs:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: scaled}
    spec:
      selector: {matchLabels: {app: a}}
      template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: plain}
spec:
  selector: {matchExpressions: [{key: app, operator: In, values: [a]}]}
  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
status: {replicas: 3, readyReplicas: 3}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: plain}
spec:
  selector: {app: a}
  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
status: {replicas: 3, readyReplicas: 3}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: claims}
spec:
  serviceName: a
  selector: {matchLabels: {app: a}}
  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
status: {replicas: 3, readyReplicas: 3}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: plain}
spec:
  selector: {matchLabels: {app: a}}
  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
---
apiVersion: apps/v1
kind: ControllerRevision
metadata: {name: plain}
revision: 1
data: {spec: {a: 1}}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: plain}
template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: plain}
spec:
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: busybox}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: indexed}
spec:
  completionMode: Indexed
  completions: 5
  parallelism: 2
  backoffLimitPerIndex: 1
  podFailurePolicy: {rules: [{action: FailIndex, onExitCodes: {operator: In, values: [3]}}]}
  successPolicy: {rules: [{succeededIndexes: 0-2}]}
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: busybox}]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: plain}
spec:
  schedule: 0 3 * * *
  jobTemplate:
    spec:
      template: {spec: {restartPolicy: Never, containers: [{name: a, image: busybox}]}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: by-resource}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}
  maxReplicas: 5
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}]
  behavior: {scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 60}]}}
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: first-version}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}, maxReplicas: 5}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: plain}
spec: {minAvailable: 1, selector: {matchLabels: {app: a}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: by-share}
spec: {maxUnavailable: 25%, selector: {matchLabels: {app: a}}}
status:
  disruptionsAllowed: 1
  currentHealthy: 4
  desiredHealthy: 3
  expectedPods: 4
  conditions: [{type: DisruptionAllowed, status: 'True', reason: SufficientPods, message: '', lastTransitionTime: '2020-01-01T00:00:00Z'}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: by-others}
spec:
  scaleTargetRef: {apiVersion: v1, kind: ReplicationController, name: a}
  maxReplicas: 5
  metrics:
  - {type: ContainerResource, containerResource: {name: memory, container: a, target: {type: AverageValue, averageValue: 1Gi}}}
  - {type: Pods, pods: {metric: {name: a}, target: {type: AverageValue, averageValue: '1'}}}
  - {type: Object, object: {describedObject: {kind: Service, name: a}, metric: {name: a}, target: {type: Value, value: '1'}}}
  - {type: External, external: {metric: {name: a, selector: {matchLabels: {a: b}}}, target: {type: Value, value: '1'}}}
  behavior: {scaleDown: {tolerance: 50m}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: by-hand}
spec:
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {app: a}}
  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
status: {replicas: 1, collisionCount: 2}
---
apiVersion: batch/v1
kind: Job
metadata: {name: suspended}
spec:
  suspend: true
  manualSelector: true
  managedBy: example.com/queue
  selector: {matchLabels: {app: a}}
  podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
  template: {metadata: {labels: {app: a}}, spec: {restartPolicy: Never, containers: [{name: a, image: busybox}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: complete}
spec:
  completionMode: Indexed
  completions: 3
  backoffLimitPerIndex: 0
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: busybox}]}}
status:
  startTime: '2020-01-01T00:00:00Z'
  completionTime: '2020-01-02T00:00:00Z'
  succeeded: 2
  failed: 1
  completedIndexes: 0,1
  failedIndexes: '2'
  conditions: [{type: SuccessCriteriaMet, status: 'True'}, {type: Complete, status: 'True'}]
