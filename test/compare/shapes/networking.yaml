# Services, and how traffic finds them.
apiVersion: v1
kind: Service
metadata: {name: cluster-ip}
spec: {selector: {app: a}, ports: [{name: http, port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: balanced}
spec: {type: LoadBalancer, externalTrafficPolicy: Local, ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: 192.0.2.7}]}}
---
apiVersion: v1
kind: Service
metadata: {name: headless}
spec: {clusterIP: None, selector: {app: a}}
---
apiVersion: v1
kind: Service
metadata: {name: external}
spec: {type: ExternalName, externalName: example.com}
---
apiVersion: v1
kind: Endpoints
metadata: {name: plain}
subsets: [{addresses: [{ip: 192.0.2.7}], ports: [{name: http, port: 80}]}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: plain}
addressType: IPv4
endpoints: [{addresses: [192.0.2.7]}]
ports: [{name: http, port: 80}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: plain}
spec:
  tls: [{hosts: [a.example.com], secretName: a}]
  rules: [{host: a.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: compare}
spec: {controller: example.com/a, parameters: {apiGroup: example.com, kind: Sample, name: a}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: plain}
spec:
  podSelector: {}
  ingress: [{from: [{ipBlock: {cidr: 192.0.2.0/24, except: [192.0.2.0/28]}}], ports: [{port: 80, endPort: 90}]}]
  egress: [{to: [{podSelector: {matchLabels: {app: a}}}]}]
---
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: {name: compare}
spec: {cidrs: [198.51.100.0/24]}
---
apiVersion: networking.k8s.io/v1
kind: IPAddress
metadata: {name: 198.51.100.7}
spec: {parentRef: {group: example.com, resource: samples, name: a}}
---
apiVersion: v1
kind: Service
metadata: {name: node-port}
spec: {type: NodePort, sessionAffinity: ClientIP, trafficDistribution: PreferSameNode, ports: [{name: a, port: 53}, {name: b, port: 53, protocol: UDP}]}
---
apiVersion: v1
kind: Service
metadata: {name: dual}
spec: {ipFamilyPolicy: RequireDualStack, clusterIP: 10.96.0.77, clusterIPs: [10.96.0.77, 'fd00:10:96::77'], ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: hinted}
addressType: IPv6
endpoints: [{addresses: ['2001:db8::7'], hints: {forZones: [{name: a}], forNodes: [{name: a}]}}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: named}
addressType: FQDN
endpoints: [{addresses: [a.example.com]}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: default}
spec: {ingressClassName: a, defaultBackend: {resource: {apiGroup: example.com, kind: Bucket, name: a}}}
status: {loadBalancer: {ingress: [{hostname: a.example.com}]}}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: compare-namespaced}
spec: {controller: example.com/a, parameters: {kind: ConfigMap, name: a, scope: Namespace, namespace: a}}
