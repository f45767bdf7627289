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
---
apiVersion: v1
kind: Pod
metadata: {name: sized}
spec:
  resources: {requests: {cpu: '1', memory: 1Gi}, limits: {cpu: '2', memory: 1Gi}}
  resourceClaims: [{name: card, resourceClaimName: card}, {name: made, resourceClaimTemplateName: cards}]
  containers:
  - name: a
    image: busybox:1
    resources: {limits: {cpu: 500m, example.com/dongle: '1'}, claims: [{name: card, request: first}, {name: made}]}
status:
  resourceClaimStatuses: [{name: made, resourceClaimName: sized-made}]
  extendedResourceClaimStatus:
    resourceClaimName: sized-dongle
    requestMappings: [{containerName: a, resourceName: example.com/dongle, requestName: first}]
---
apiVersion: v1
kind: Pod
metadata: {name: resized}
spec:
  containers:
  - name: a
    image: busybox:1
    resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {cpu: 200m, memory: 128Mi, example.com/dongle: '1'}}
    resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}, {resourceName: memory, restartPolicy: RestartContainer}]
  initContainers: [{name: side, image: busybox:1, restartPolicy: Always, resources: {requests: {cpu: 10m}}, readinessProbe: {grpc: {port: 81}}}]
status:
  hostIP: 192.0.2.1
  hostIPs: [{ip: 192.0.2.1}, {ip: '2001:db8::1'}]
  containerStatuses:
  - name: a
    image: busybox:1
    imageID: ''
    ready: true
    restartCount: 0
    state: {running: {}}
    resources: {requests: {cpu: 100m}}
    user: {linux: {uid: 1, gid: 1, supplementalGroups: [2]}}
    allocatedResourcesStatus: [{name: example.com/dongle, resources: [{resourceID: one, health: Healthy}]}]
---
apiVersion: v1
kind: Pod
metadata: {name: ended}
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 60
  containers:
  - name: a
    image: busybox:1
    restartPolicy: Never
    restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [42]}}]
status:
  containerStatuses: [{name: a, image: busybox:1, imageID: '', ready: false, restartCount: 0, state: {terminated: {exitCode: 1}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: placed, labels: {app: a, track: stable}}
spec:
  schedulingGates: [{name: example.com/wait}]
  nodeSelector: {disk: ssd}
  tolerations: [{key: busy, operator: Equal, value: 'yes', effect: NoExecute, tolerationSeconds: 5}]
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
        - matchExpressions: [{key: zone, operator: In, values: [a]}]
          matchFields: [{key: metadata.name, operator: In, values: [n1]}]
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: zone, operator: In, values: [a]}]}}]
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: zone, labelSelector: {matchLabels: {app: a}}, matchLabelKeys: [track], mismatchLabelKeys: [tenant], namespaces: [default]}
  topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: a}}, matchLabelKeys: [track]}
  containers: [{name: a, image: busybox:1}]
---
apiVersion: v1
kind: Pod
metadata: {name: isolated}
spec:
  hostUsers: false
  os: {name: linux}
  hostnameOverride: own.example
  dnsPolicy: None
  dnsConfig: {nameservers: [192.0.2.53], searches: [_srv.example], options: [{name: ndots, value: '2'}]}
  hostAliases: [{ip: 192.0.2.9, hostnames: [db]}]
  securityContext:
    supplementalGroupsPolicy: Strict
    seccompProfile: {type: Localhost, localhostProfile: own.json}
    appArmorProfile: {type: Localhost, localhostProfile: own}
    sysctls: [{name: net.ipv4.tcp_syncookies, value: '1'}]
  containers:
  - name: a
    image: busybox:1
    securityContext: {procMount: Unmasked, allowPrivilegeEscalation: false, capabilities: {add: [CHOWN]}, seccompProfile: {type: RuntimeDefault}}
---
apiVersion: v1
kind: Pod
metadata: {name: of-machine}
spec:
  hostNetwork: true
  hostPID: true
  hostIPC: true
  containers:
  - name: a
    image: busybox:1
    ports: [{containerPort: 80, hostPort: 80, hostIP: 192.0.2.1}]
    securityContext: {privileged: true}
    volumeMounts: [{name: root, mountPath: /host, mountPropagation: Bidirectional}, {name: root, mountPath: /seen, readOnly: true, recursiveReadOnly: Enabled}]
    volumeDevices: [{name: disk, devicePath: /dev/disk}]
  volumes: [{name: root, hostPath: {path: /}}, {name: disk, persistentVolumeClaim: {claimName: disk}}]
---
apiVersion: v1
kind: Pod
metadata: {name: windows}
spec:
  os: {name: windows}
  hostNetwork: true
  securityContext: {windowsOptions: {hostProcess: true, runAsUserName: 'NT AUTHORITY\SYSTEM', gmsaCredentialSpecName: spec, gmsaCredentialSpec: '{}'}}
  containers: [{name: a, image: busybox:1, securityContext: {windowsOptions: {hostProcess: true}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: annotated
  annotations:
    container.apparmor.security.beta.kubernetes.io/a: localhost/own
    container.seccomp.security.alpha.kubernetes.io/a: runtime/default
    seccomp.security.alpha.kubernetes.io/pod: unconfined
    controller.kubernetes.io/pod-deletion-cost: '5'
    scheduler.alpha.kubernetes.io/critical-pod: ''
spec:
  nodeSelector: {beta.kubernetes.io/os: linux}
  imagePullSecrets: [{name: a}, {name: a}]
  containers:
  - {name: a, image: busybox:1, env: [{name: A, value: b}, {name: A, value: $(A)c}], ports: [{name: web, containerPort: 80}, {containerPort: 80, hostPort: 81}]}
  - {name: b, image: busybox:1, ports: [{name: web, containerPort: 80}], resources: {requests: {memory: 400m}}}
---
apiVersion: v1
kind: Pod
metadata: {name: configured}
spec:
  containers:
  - name: a
    image: busybox:1
    envFrom: [{prefix: A_, configMapRef: {name: a}}, {secretRef: {name: a}}]
    env:
    - {name: A, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
    - {name: B, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
    - {name: C, valueFrom: {configMapKeyRef: {name: a, key: a}}}
    - {name: D, valueFrom: {secretKeyRef: {name: a, key: a}}}
    - {name: E, valueFrom: {fileKeyRef: {volumeName: shared, path: env, key: E}}}
    volumeMounts: [{name: tools, mountPath: /tools, subPath: bin}]
    lifecycle: {postStart: {httpGet: {port: 80, httpHeaders: [{name: X-A, value: b}]}}}
  volumes:
  - {name: shared, emptyDir: {sizeLimit: 1Mi}}
  - {name: tools, image: {reference: 'tools:1'}}
  - {name: map, configMap: {name: a, items: [{key: a, path: a}, {key: b, path: a/b}]}}
  - {name: secret, secret: {secretName: a, items: [{key: a, path: a}]}}
  - {name: own, downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}, {path: cpu, resourceFieldRef: {containerName: a, resource: limits.cpu}}]}}
  - name: all
    projected:
      sources:
      - configMap: {name: a, items: [{key: a, path: a}]}
      - secret: {name: a, items: [{key: a, path: b}]}
      - downwardAPI: {items: [{path: c, fieldRef: {fieldPath: metadata.uid}}]}
      - serviceAccountToken: {path: token}
  - {name: driver, csi: {driver: disks.example.com, nodePublishSecretRef: {name: a}}}
  - {name: scratch, ephemeral: {volumeClaimTemplate: {metadata: {labels: {a: b}}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: older-volumes}
spec:
  containers: [{name: a, image: busybox:1}]
  volumes:
  - {name: a, awsElasticBlockStore: {volumeID: a}}
  - {name: b, azureDisk: {diskName: a, diskURI: 'https://a'}}
  - {name: c, azureFile: {secretName: a, shareName: a}}
  - {name: d, cephfs: {monitors: [a]}}
  - {name: e, cinder: {volumeID: a}}
  - {name: f, fc: {targetWWNs: [a], lun: 1}}
  - {name: g, flexVolume: {driver: a, options: {a: b}}}
  - {name: h, flocker: {datasetName: a}}
  - {name: i, gcePersistentDisk: {pdName: a}}
  - {name: j, gitRepo: {repository: a}}
  - {name: k, glusterfs: {endpoints: a, path: a}}
  - {name: l, iscsi: {targetPortal: a, iqn: 'iqn.2001-04.com.example:disk', lun: 1}}
  - {name: m, nfs: {server: a, path: /a}}
  - {name: o, photonPersistentDisk: {pdID: a}}
  - {name: p, portworxVolume: {volumeID: a}}
  - {name: q, quobyte: {registry: 'a:1', volume: a}}
  - {name: r, rbd: {monitors: [a], image: a}}
  - {name: s, scaleIO: {gateway: a, system: a, volumeName: a, secretRef: {name: a}}}
  - {name: t, storageos: {volumeName: a}}
  - {name: u, vsphereVolume: {volumePath: a}}
