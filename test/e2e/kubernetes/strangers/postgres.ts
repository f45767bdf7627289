// Debian's PostgreSQL in a StatefulSet, whose machine is killed while a client writes, and comes back.
import { equal, match } from 'node:assert/strict'
import type { TestCluster } from '../../../support/clusters/cluster.ts'
import { eventually } from '../../../support/eventually.ts'
import { postgresImage } from '../../../support/images/postgres-image.ts'

const image = 'localhost/postgres-base:latest'

const start = `
[ -f $PGDATA/PG_VERSION ] || { initdb --no-sync -U postgres && echo 'host all all all trust' >> $PGDATA/pg_hba.conf; }
exec postgres -c listen_addresses='*' -c unix_socket_directories= -c jit=off`

/** Prints each number once the database has confirmed it. */
const write = `
until psql -qc 'create table if not exists rows (n int primary key)'; do sleep 0.2; done 2> /dev/null
for n in $(seq 1000000); do psql -qc "insert into rows values ($n)" 2> /dev/null && echo $n || exec sleep 600; sleep 0.05; done`

const environment = [
  { name: 'PGUSER', value: 'postgres' },
  { name: 'PGDATA', value: '/data/pg' },
]

const database = (node: string): string => `
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { clusterIP: None, selector: { app: db }, ports: [{ port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      nodeSelector: { kubernetes.io/hostname: ${node} }
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      containers:
      - name: postgres
        image: ${image}
        command: [sh, -c, ${JSON.stringify(start)}]
        env: ${JSON.stringify(environment)}
        readinessProbe: { exec: { command: [pg_isready, -h, 127.0.0.1] }, periodSeconds: 1, timeoutSeconds: 10 }
        volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
  - metadata: { name: data }
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
`

const writer = (node: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'writer' },
    spec: {
      nodeName: node,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          name: 'psql',
          image,
          command: ['sh', '-c', write],
          env: [...environment, { name: 'PGHOST', value: 'db-0.db' }],
        },
      ],
    },
  })

/** Every row that the writer saw confirmed is there afterwards. */
export async function testPostgres(cluster: TestCluster): Promise<void> {
  const [other = '', victim = ''] = cluster.names
  const loaded = await cluster.shoal('image', 'load', await postgresImage(), '--data-dir', cluster.dataDirectory(other))
  equal(loaded.status, 0, loaded.stderr)
  await cluster.apply(`${database(victim)}---\n${writer(other)}`)
  const confirmed = async (): Promise<number> =>
    Number((await cluster.kubectl.run(['logs', 'writer', '--tail=1', '--request-timeout=5s'])).stdout)
  await eventually('some rows', async () => (await confirmed()) >= 20, 150_000)

  await cluster.local.killMachine(victim)
  const isAway = async (): Promise<boolean> =>
    (
      await cluster.kubectl.run([
        'wait',
        '--for=condition=Ready=false',
        'pod/db-0',
        '--timeout=5s',
        '--request-timeout=5s',
      ])
    ).status === 0
  await eventually('the Pod to be missed', isAway, 60_000)
  const rows = await eventually('the last row', async () => (await confirmed()) || undefined, 30_000)
  await cluster.local.startMachine(victim)

  const count = [
    'exec',
    'writer',
    '--',
    'env',
    'PGCONNECT_TIMEOUT=3',
    'psql',
    '-Atc',
    `select count(*) from rows where n <= ${rows}`,
  ]
  const counted = await eventually(
    'the database to answer by its name',
    async () => (await cluster.kubectl.run(count)).stdout || undefined,
    150_000,
  )
  equal(Number(counted), rows)
  match(await cluster.kubectl.ok(['logs', 'db-0']), /automatic recovery in progress/)
}
