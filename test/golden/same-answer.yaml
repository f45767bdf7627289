# Objects that are sent as dry runs by same-answer.test.ts. Above each stands what kube-apiserver 1.34.3 answers.
# Expected: 422, spec.volumeClaimTemplates[0].spec.accessModes and resources[storage] are required.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: no-size}
spec:
  selector: {matchLabels: {app: a}}
  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}]}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {}}]
---
# Expected: 422, the name of the Service is no DNS label.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: bad-backend}
spec: {defaultBackend: {service: {name: My_Service, port: {number: 80}}}}
---
# Expected: 422, spec.scaleTargetRef.apiVersion must name a group.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: no-group}
spec: {scaleTargetRef: {apiVersion: v1, kind: Deployment, name: a}, maxReplicas: 3}
---
# Expected: 422, a template may not have ephemeral containers.
apiVersion: apps/v1
kind: Deployment
metadata: {name: ephemeral}
spec:
  selector: {matchLabels: {app: a}}
  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: busybox}], ephemeralContainers: [{name: b, image: busybox}]}}
---
# Expected: accepted, with hostUsers false and metadata.generation 1 in the answer.
apiVersion: v1
kind: Pod
metadata: {name: own-users}
spec: {hostUsers: false, containers: [{name: a, image: busybox}]}
