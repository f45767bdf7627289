// The audit policy of a cluster that is given none of its own: what people and their programs do, without the hum of
// the cluster itself. It is a text, since people read it in their cluster and make their own of it.

/** The policy, as YAML. */
export const usualAuditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
# The first rule that matches a request decides.
rules:
# Health checks, and the documents that every client reads.
- level: None
  nonResourceURLs: [/healthz*, /livez*, /readyz*, /version]
- level: None
  userGroups: [system:authenticated]
  verbs: [get]
  nonResourceURLs: ["*"]
# Who ran what in which container.
- level: Metadata
  resources:
  - resources: [pods/exec, pods/attach, pods/portforward, pods/proxy, services/proxy, nodes/proxy]
# Pods that controllers make and delete. Pod Security and admission policies annotate these.
- level: Metadata
  users: [system:kube-controller-manager]
  verbs: [create, delete, deletecollection]
  resources:
  - resources: [pods, pods/eviction]
# All else that the cluster does by itself.
- level: None
  users: [system:kube-controller-manager, system:kube-scheduler, system:shoal, system:shoal:local-path]
- level: None
  userGroups: [system:nodes]
# Who read or changed a Secret, and who got a token.
- level: Metadata
  resources:
  - resources: [secrets, serviceaccounts/token]
# What programs in Pods do all day.
- level: None
  userGroups: [system:serviceaccounts]
  verbs: [get, list, watch]
- level: None
  userGroups: [system:serviceaccounts]
  resources:
  - resources: [events]
  - group: events.k8s.io
  - group: coordination.k8s.io
  - group: authentication.k8s.io
  - group: authorization.k8s.io
  - group: "*"
    resources: ["*/status"]
# Changes, with what was sent.
- level: Request
  verbs: [create, update, patch, delete, deletecollection]
- level: Metadata
`
