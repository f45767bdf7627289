# What the owner of the k3s cluster has applied, besides the chart in ./wiki.
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: Secret
metadata: { name: db, namespace: shop }
stringData: { POSTGRES_PASSWORD: secret, PGPASSWORD: secret }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db, namespace: shop }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  # Its claim then has an owner reference.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: db
          image: postgres:17
          envFrom: [{ secretRef: { name: db } }]
          readinessProbe: { exec: { command: [pg_isready] }, periodSeconds: 2, timeoutSeconds: 30 }
          volumeMounts: [{ name: data, mountPath: /var/lib/postgresql/data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: db, namespace: shop }
spec: { clusterIP: None, selector: { app: db }, ports: [{ port: 5432 }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web, namespace: shop }
data:
  index.html: shop
  # Runs the SQL in the request's body.
  sql: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\n'
    /usr/lib/postgresql/current/bin/psql -h db -U postgres -qAtc "$(cat)" 2>&1
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: postgres:17
          command: [httpd, -f, -p, '8080', -h, /www]
          envFrom: [{ secretRef: { name: db } }]
          volumeMounts: [{ name: www, mountPath: /www }]
      volumes:
        - name: www
          configMap:
            name: web
            items: [{ key: index.html, path: index.html }, { key: sql, path: cgi-bin/sql, mode: 0755 }]
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop }
spec: { clusterIP: 10.43.7.7, selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, namespace: shop }
spec:
  rules:
    - host: shop.example.org
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
---
apiVersion: v1
kind: Service
metadata: { name: api, namespace: shop, finalizers: [service.kubernetes.io/load-balancer-cleanup] }
spec: { type: LoadBalancer, selector: { app: web }, ports: [{ port: 8080 }] }
---
apiVersion: v1
kind: Service
metadata:
  name: admin
  namespace: shop
  annotations: { traefik.ingress.kubernetes.io/service.middlewares: shop-password@kubernetescrd }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: admin, namespace: shop }
spec:
  rules:
    - host: admin.example.org
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: admin, port: { number: 80 } } } }] }
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: { name: password, namespace: shop }
spec: { basicAuth: { secret: admins } }
---
# It gets the same warning as the other one.
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: { name: second-password, namespace: shop }
spec: { basicAuth: { secret: admins } }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: legacy, namespace: shop }
spec:
  routes:
    - kind: Rule
      match: Host(`legacy.example.org`) && PathPrefix(`/index.html`)
      middlewares: [{ name: password }]
      services: [{ name: web, port: 80 }]
---
# It would also serve the path that the IngressRoute protects.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: legacy, namespace: shop }
spec:
  rules:
    - host: legacy.example.org
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
---
apiVersion: helm.cattle.io/v1
kind: HelmChart
metadata:
  name: wiki
  namespace: kube-system
  annotations:
    objectset.rio.cattle.io/owner-gvk: k3s.cattle.io/v1, Kind=Addon
    objectset.rio.cattle.io/owner-name: wiki
spec: { chart: wiki, targetNamespace: default }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report, namespace: shop }
spec:
  schedule: '@yearly'
  jobTemplate:
    spec:
      template: { spec: { restartPolicy: Never, containers: [{ name: report, image: postgres:17, args: [date] }] } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate, namespace: shop }
spec:
  template: { spec: { restartPolicy: Never, containers: [{ name: migrate, image: postgres:17, args: [date] }] } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: ci, namespace: kube-system }
---
apiVersion: v1
kind: Secret
metadata: { name: ci, namespace: kube-system, annotations: { kubernetes.io/service-account.name: ci } }
type: kubernetes.io/service-account-token
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: photos }
spec:
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteMany]
  persistentVolumeReclaimPolicy: Delete
  nfs: { server: nas.example.org, path: /photos }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: photos, namespace: default }
spec: { storageClassName: '', accessModes: [ReadWriteMany], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Namespace
metadata: { name: metallb-system }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: speaker, namespace: metallb-system }
spec:
  selector: { matchLabels: { app: speaker } }
  template:
    metadata: { labels: { app: speaker } }
    spec: { containers: [{ name: speaker, image: quay.io/metallb/speaker }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: coredns-custom, namespace: kube-system }
data: { debug.override: log }
---
apiVersion: v1
kind: Pod
metadata: { name: toolbox, namespace: default }
spec:
  terminationGracePeriodSeconds: 1
  containers: [{ name: toolbox, image: postgres:17, command: [sleep, '9999'] }]
