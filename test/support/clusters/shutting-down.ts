// What tests of shutdowns share: a site with one Pod, and the script of shoal-shutdown.service on a machine of
// `shoal up`.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { TestCluster } from './cluster.ts'

const script = join(import.meta.dirname, '../../../node/daemon/shutdown/watch.sh')

/** The Deployment behind the Services of docs/examples, with one Pod that prefers this Node. */
export const webOn = (node: string): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-svr }
spec:
  selector: { matchLabels: { app: web-svr } }
  template:
    metadata: { labels: { app: web-svr } }
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - { weight: 100, preference: { matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [${node}] }] } }
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, 'trap "exit 0" TERM; mkdir -p /www; echo here > /www/index.html; httpd -f -p 80 -h /www & wait']
        readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, timeoutSeconds: 10 }
`

/** Does what systemd does first when the machine goes down. The script finds a systemctl that only says so. */
export async function shutDown(cluster: TestCluster, name: string): Promise<void> {
  mkdirSync(join(cluster.home, 'stopping'), { recursive: true })
  cluster.file('stopping/systemctl', '#!/bin/sh\necho stopping\n', 0o755)
  await cluster.inside(name, 'sh', '-c', 'PATH="$0:$PATH" exec "$1" stop', join(cluster.home, 'stopping'), script)
}
