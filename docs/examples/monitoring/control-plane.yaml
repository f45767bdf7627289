# For the Prometheus operator: every peer under the names of the programs that have Pods of their own in other clusters, so that
# rules and dashboards find scheduler, controllers and Service proxy.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: shoal-peers
  namespace: monitoring
spec:
  namespaceSelector:
    matchNames: [default]
  selector:
    matchLabels:
      component: apiserver
      provider: kubernetes
  endpoints:
  - port: https
    scheme: https
    interval: 30s
    bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    tlsConfig:
      caFile: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
      serverName: kubernetes
    relabelings:
    - targetLabel: job
      replacement: kube-scheduler
    metricRelabelings:
    - sourceLabels: [__name__]
      regex: (scheduler|process|rest_client)_.+
      action: keep
  - port: https
    scheme: https
    interval: 30s
    bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    tlsConfig:
      caFile: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
      serverName: kubernetes
    relabelings:
    - targetLabel: job
      replacement: kube-controller-manager
    metricRelabelings:
    - sourceLabels: [__name__]
      regex: (workqueue|process|rest_client)_.+
      action: keep
  - port: https
    scheme: https
    interval: 30s
    bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    tlsConfig:
      caFile: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
      serverName: kubernetes
    relabelings:
    - targetLabel: job
      replacement: kube-proxy
    metricRelabelings:
    - sourceLabels: [__name__]
      regex: (kubeproxy|process|rest_client)_.+
      action: keep
