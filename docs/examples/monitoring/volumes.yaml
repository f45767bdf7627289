# For the Prometheus operator: alerts about the copies of volumes. Every full peer tells of all volumes, also of those on a machine that is
# gone, hence `max by`.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shoal-volumes
  namespace: monitoring
spec:
  groups:
  - name: shoal-volumes
    rules:
    - alert: ShoalVolumeCopyOverdue
      expr: max by (namespace, persistentvolumeclaim) (shoal_volume_copy_overdue) == 1
      for: 5m
      labels:
        severity: critical
      annotations:
        summary: The copy of a volume is overdue.
        description: "`shoal why pvc/{{ $labels.persistentvolumeclaim }} -n {{ $labels.namespace }}` says why it gets no new copy."
    - alert: ShoalVolumeCopyFailing
      expr: max by (namespace, persistentvolumeclaim) (shoal_volume_copy_problems) > 0
      for: 1h
      labels:
        severity: warning
      annotations:
        summary: A volume has fewer whole copies than it should.
        description: "`shoal why pvc/{{ $labels.persistentvolumeclaim }} -n {{ $labels.namespace }}` says which holder gets none, and why."
