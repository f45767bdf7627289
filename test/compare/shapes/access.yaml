# Who somebody is, and what they may do.
apiVersion: v1
kind: ServiceAccount
metadata: {name: plain}
---
apiVersion: authentication.k8s.io/v1
kind: TokenRequest
metadata: {name: asking}
spec: {audiences: [a], expirationSeconds: 3600}
compare:
  subresource: token
  needs: [{apiVersion: v1, kind: ServiceAccount, metadata: {name: asking}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: plain}
rules: [{apiGroups: [''], resources: [pods], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: compare}
rules: [{nonResourceURLs: [/healthz], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: plain}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: a}
subjects: [{kind: ServiceAccount, name: a}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: compare}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: compare}
subjects: [{kind: User, name: nobody}]
---
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: compare}
spec:
  signerName: example.com/a
  usages: [client auth]
  request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlITk1IUUNBUUF3RWpFUU1BNEdBMVVFQXd3SFkyOXRjR0Z5WlRCWk1CTUdCeXFHU000OUFnRUdDQ3FHU000OQpBd0VIQTBJQUJKMk9tQkRwcXpNbHlkQ250NlBXMTFuRUR4YnRzd0VnS3h6YUJod1FjT3hjTkM5K0RRVWdEMHo4CnNkK1NWQldLajI1SGR5Ym04dGl5WlRrcndxSTFFTVNnQURBS0JnZ3Foa2pPUFFRREFnTkpBREJHQWlFQXJqbU8KdlR5QktmejZJZG5Ld0Z2YnJoc2xkTFdjMEFsZjBRVGpia2tRaWNJQ0lRRE13UHJFemliZ1QwbzRGU1lIU2Rlbgo4UGg1NE9aOE9SS1BMRldxUTdRV2lnPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==
---
apiVersion: authorization.k8s.io/v1
kind: SubjectAccessReview
spec: {user: nobody, resourceAttributes: {verb: get, resource: pods}}
---
apiVersion: authorization.k8s.io/v1
kind: SelfSubjectAccessReview
spec: {nonResourceAttributes: {verb: get, path: /healthz}}
---
apiVersion: authorization.k8s.io/v1
kind: LocalSubjectAccessReview
spec: {user: nobody, resourceAttributes: {namespace: compare-localsubjectaccessreview, verb: get, resource: pods}}
---
apiVersion: authentication.k8s.io/v1
kind: TokenReview
spec: {token: wrong}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: compare-aggregated}
aggregationRule: {clusterRoleSelectors: [{matchLabels: {compare: nothing}}]}
