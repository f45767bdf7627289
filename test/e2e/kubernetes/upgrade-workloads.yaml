# Workloads as a cluster of Kubernetes 1.32 stored them. Their templates have fields that were kept there and dropped from Pods, and
# fields whose zero 1.36 writes differently.
apiVersion: apps/v1
kind: Deployment
metadata: { name: plain }
spec:
  replicas: 2
  selector: { matchLabels: { app: plain } }
  template:
    metadata: { labels: { app: plain } }
    spec:
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sleep, "1000000"]
        env:
        - { name: MEMORY, valueFrom: { resourceFieldRef: { resource: limits.memory } } }
        resources: { limits: { memory: 32Mi } }
        volumeMounts: [{ name: scratch, mountPath: /scratch }, { name: nothing, mountPath: /nothing }]
      volumes:
      - { name: nothing, projected: {} }
      - name: scratch
        ephemeral: { volumeClaimTemplate: { spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: newer }
spec:
  selector: { matchLabels: { app: newer } }
  template:
    metadata: { labels: { app: newer } }
    spec:
      hostUsers: false
      resources: { limits: { memory: 64Mi } }
      resourceClaims: [{ name: gpu, resourceClaimTemplateName: gpu }]
      securityContext: { supplementalGroupsPolicy: Strict }
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sleep, "1000000"]
        resizePolicy: [{ resourceName: cpu, restartPolicy: NotRequired }]
        resources: { claims: [{ name: gpu }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: stateful }
spec:
  serviceName: stateful
  ordinals: { start: 0 }
  updateStrategy: { rollingUpdate: { maxUnavailable: 1 } }
  selector: { matchLabels: { app: stateful } }
  template:
    metadata: { labels: { app: stateful } }
    spec:
      hostUsers: false
      containers:
      - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, "1000000"], volumeMounts: [{ name: data, mountPath: /data }] }
  volumeClaimTemplates:
  - metadata: { name: data }
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: daemon }
spec:
  selector: { matchLabels: { app: daemon } }
  template:
    metadata: { labels: { app: daemon } }
    spec:
      resources: { requests: { cpu: 10m } }
      containers:
      - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, "1000000"], resources: { requests: { cpu: 5m } } }
      volumes: [{ name: nothing, projected: {} }]
---
apiVersion: batch/v1
kind: Job
metadata: { name: job }
spec:
  template:
    spec:
      restartPolicy: Never
      hostUsers: false
      containers:
      - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, "1000000"] }
