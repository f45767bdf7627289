# A sample of what k3s itself creates, with the marks by which it is known. None of it moves, except the definitions
# that the applications use.
apiVersion: v1
kind: Node
metadata: { name: k3s, labels: { kubernetes.io/hostname: k3s, kubernetes.io/os: linux } }
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local-path
  annotations:
    objectset.rio.cattle.io/owner-name: local-storage
    storageclass.kubernetes.io/is-default-class: 'true'
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: Service
metadata:
  name: kube-dns
  namespace: kube-system
  annotations: { objectset.rio.cattle.io/owner-name: coredns }
spec: { clusterIP: 10.43.0.10, selector: { k8s-app: kube-dns }, ports: [{ port: 53, protocol: UDP }] }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: svclb-api-1a2b3c4d
  namespace: kube-system
  annotations: { objectset.rio.cattle.io/owner-gvk: '/v1, Kind=Service', objectset.rio.cattle.io/owner-name: api }
spec:
  selector: { matchLabels: { app: svclb-api } }
  template:
    metadata: { labels: { app: svclb-api } }
    spec: { containers: [{ name: lb, image: rancher/klipper-lb, ports: [{ containerPort: 8080, hostPort: 8080 }] }] }
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: traefik
  annotations:
    ingressclass.kubernetes.io/is-default-class: 'true'
    meta.helm.sh/release-name: traefik
    meta.helm.sh/release-namespace: kube-system
spec: { controller: traefik.io/ingress-controller }
---
apiVersion: v1
kind: Secret
metadata: { name: sh.helm.release.v1.traefik.v1, namespace: kube-system }
type: helm.sh/release.v1
