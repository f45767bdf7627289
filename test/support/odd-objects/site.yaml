# Valid objects beside those of test/compare/shapes: ones that refer to each other, and the kinds that Shoal adds.
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1}}
spec: {podCIDR: 10.244.1.0/24}
status:
  allocatable: {cpu: '64', memory: 64Gi, pods: '110'}
  addresses: [{type: InternalIP, address: 192.0.2.1}]
  conditions: [{type: Ready, status: 'True'}]
  images: [{sizeBytes: 1}, {names: [busybox]}]
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2}}
spec: {podCIDR: 10.244.2.0/24}
status:
  allocatable: {cpu: '64', memory: 64Gi, pods: '110'}
  addresses: [{type: InternalIP, address: 192.0.2.2}]
  conditions: [{type: Ready, status: 'True'}]
  images: [{sizeBytes: 1}, {names: [busybox]}]
---
apiVersion: v1
kind: Pod
metadata: {name: running, labels: {app: a}}
spec: {nodeName: n1, containers: [{name: a, image: busybox, ports: [{containerPort: 80, hostPort: 80}]}]}
status:
  phase: Running
  podIP: 10.244.1.2
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: a, restartCount: 1, state: {running: {}}, lastState: {terminated: {exitCode: 1}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: ended, labels: {app: a}}
spec: {nodeName: n1, containers: [{name: a, image: busybox, ports: [{containerPort: 80, hostPort: 81}]}]}
status:
  phase: Running
  podIP: 10.244.1.3
  conditions: [{type: Ready, status: 'False'}]
  containerStatuses: [{name: a, restartCount: 1, state: {terminated: {exitCode: 1}}, lastState: {terminated: {exitCode: 1}}}]
---
apiVersion: v1
kind: Service
metadata: {name: a}
spec: {selector: {app: a}, ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: of-a, labels: {kubernetes.io/service-name: a}}
addressType: IPv4
endpoints: [{addresses: [10.244.1.2], hostname: a}]
ports: [{name: http, port: 80}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: of-headless, labels: {kubernetes.io/service-name: headless}}
addressType: IPv4
endpoints: [{addresses: [10.244.1.2], hostname: a}]
ports: [{name: http, port: 80}]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: own}
spec: {controller: shoal.dev/ingress}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: own}
spec:
  ingressClassName: own
  tls: [{secretName: a}]
  rules: [{host: a.test, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {name: http}}}}]}}]
---
apiVersion: shoal.dev/v1alpha1
kind: AddressPool
metadata: {name: a}
spec: {addresses: [192.0.2.128/28]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: other}
spec: {controllerName: example.com/a}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: a}
spec:
  gatewayClassName: shoal
  allowedListeners: {namespaces: {from: Same}}
  listeners:
  - {name: http, port: 80, protocol: HTTP}
  - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: a}]}}
  - {name: tls, port: 8443, protocol: TLS, tls: {mode: Passthrough}}
  - {name: tcp, port: 5432, protocol: TCP}
  - {name: udp, port: 5353, protocol: UDP}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {name: a}
spec: {parentRef: {name: a}, listeners: [{name: more, port: 8080, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: a}
spec: {parentRefs: [{name: a}], hostnames: [http.test], rules: [{backendRefs: [{name: a, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: a}
spec: {parentRefs: [{name: a}], hostnames: [grpc.test], rules: [{backendRefs: [{name: a, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {name: a}
spec: {parentRefs: [{name: a}], hostnames: [tls.test], rules: [{backendRefs: [{name: a, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: a}
spec: {parentRefs: [{name: a}], rules: [{backendRefs: [{name: a, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: UDPRoute
metadata: {name: a}
spec: {parentRefs: [{name: a}], rules: [{backendRefs: [{name: a, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {name: a}
spec: {targetRefs: [{group: '', kind: Service, name: a}], validation: {hostname: a.test, wellKnownCACertificates: System}}
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: {name: a}
spec: {from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: a}], to: [{group: '', kind: Service}]}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata: {name: a}
driver: example.com
deletionPolicy: Delete
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {name: a}
spec: {source: {volumeSnapshotContentName: a}}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotContent
metadata: {name: a}
spec:
  driver: example.com
  deletionPolicy: Delete
  source: {snapshotHandle: a}
  volumeSnapshotRef: {name: a, namespace: default}
