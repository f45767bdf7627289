apiVersion: v1
kind: ConfigMap
metadata: { name: wiki }
data: { title: '{{ .Values.title }}' }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: wiki }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
