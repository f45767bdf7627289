# Pods, and what is sent to their subresources.
apiVersion: v1
kind: Pod
metadata: {name: plain, labels: {app: a}, annotations: {note: a}}
spec:
  containers:
  - name: a
    image: busybox:1
    ports: [{name: http, containerPort: 80}]
    env: [{name: A, value: b}]
    resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {cpu: 200m, memory: 128Mi}}
    volumeMounts: [{name: data, mountPath: /data}]
    livenessProbe: {httpGet: {path: /, port: http}}
    readinessProbe: {tcpSocket: {port: 80}}
    startupProbe: {exec: {command: ['true']}}
    lifecycle: {preStop: {sleep: {seconds: 1}}}
  initContainers: [{name: init, image: busybox:1}]
  volumes: [{name: data, emptyDir: {}}]
status:
  phase: Running
  podIP: 192.0.2.7
  podIPs: [{ip: 192.0.2.7}]
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: a, image: busybox:1, imageID: '', ready: true, restartCount: 0, state: {running: {}}}]
---
apiVersion: policy/v1
kind: Eviction
metadata: {name: evicted}
compare:
  subresource: eviction
  needs: [{apiVersion: v1, kind: Pod, metadata: {name: evicted}, spec: {containers: [{name: a, image: busybox}]}}]
---
apiVersion: v1
kind: Binding
metadata: {name: bound}
target: {kind: Node, name: n1}
compare:
  subresource: binding
  needs: [{apiVersion: v1, kind: Pod, metadata: {name: bound}, spec: {containers: [{name: a, image: busybox}]}}]
