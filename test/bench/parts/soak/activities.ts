// What `bench soak` does to its cluster. All activities run side by side, and each repeats as soon as it has ended.
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { cronJobs, persistentVolumes, secrets } from '../../../../node/client/resource-types.ts'
import { answersTo } from '../../../../node/copies/model/copies.ts'
import { requesting } from '../../../../node/copies/model/requests.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { writeWebProject } from '../../../support/images/builds.ts'
import { boxIsOff, daemonServes, endDaemon } from '../uptime/faults.ts'
import { until } from '../uptime/site.ts'
import { backupSchedule, brokenJob, reportJobs, server, type Soak } from './setup.ts'

/** Something that happens again and again. */
export interface Activity {
  readonly name: string
  /** With fewer successes in a third of an hour, a run proves nothing. */
  readonly minPerThird: number
  /** Does it once, and rejects if it fails. `turn` counts from 1 through the whole run. */
  readonly run: (soak: Soak, turn: number) => Promise<unknown>
}

const hostOf = (project: string): string => `${project}.example.test`

/** Builds a new image and deploys it, with a host and a certificate. `extra` is one more key of the service. */
async function deployPage({ site, pebble }: Soak, project: string, turn: number, extra: string): Promise<void> {
  const folder = writeWebProject(join(site.folder, project), `${project} ${turn}\n`)
  const service = `{ build: ., x-shoal: { host: ${hostOf(project)}, port: 8080 }, ${extra} }`
  await writeFile(join(folder, 'compose.yaml'), `services: { page: ${service} }\n`)
  await pebble.point(hostOf(project), site.cluster.address(server))
  await site.shoal('deploy', folder, '--timeout', '120')
}

/** A project with a new name on all machines, which is then removed with its namespace. */
async function preview(soak: Soak, turn: number): Promise<void> {
  const project = `preview-${turn}`
  try {
    await deployPage(soak, project, turn, 'deploy: { mode: global }')
    await soak.site.shoal('undeploy', project, '--yes')
  } finally {
    await soak.site.cluster.kubectl.ok(['delete', 'namespace', project, '--ignore-not-found'])
  }
}

/** Waits until `read` returns a new value. */
async function untilChanged(what: string, read: () => Promise<string | undefined>): Promise<void> {
  const before = await read()
  await until(what, async () => (await read()) !== before)
}

/** The CronJobs are suspended between turns, so that none runs during a rest. A resumed one catches up at once. */
async function runCronJobs({ client }: Soak, turn: number): Promise<void> {
  const report = required(reportJobs[turn % reportJobs.length], 'a CronJob')
  const resource = client.resource(cronJobs)
  const setSuspended = (suspend: boolean) =>
    Promise.all([report, brokenJob].map((name) => resource.patch(name, 'default', { spec: { suspend } })))
  const lastSuccess = async () => (await resource.get(report, 'default')).status?.lastSuccessfulTime
  try {
    await setSuspended(false)
    await untilChanged('a run of the CronJob', lastSuccess)
  } finally {
    await setSuspended(true)
  }
}

async function copyVolume({ client }: Soak, turn: number): Promise<void> {
  const volumes = client.resource(persistentVolumes)
  const name = required((await volumes.list()).items[0]?.metadata.name, 'the volume of the database')
  const request = { by: 'soak', id: String(turn) }
  await volumes.patch(name, undefined, { metadata: { annotations: requesting(request) } })
  await until('a copy', async () => answersTo(await volumes.get(name, undefined), request).length > 0)
}

/** Certificates are so short-lived that the cluster renews them all the time. */
function awaitRenewal({ client }: Soak): Promise<void> {
  return untilChanged('a new certificate', async () => {
    const { items } = await client.resource(secrets).list({ namespace: 'blog' })
    return items.find(({ type }) => type === 'kubernetes.io/tls')?.data?.['tls.crt']
  })
}

/** Kills kubectl once it has printed something, as when a laptop's window is closed. */
async function abandon({ site }: Soak, args: readonly string[]): Promise<void> {
  const child = site.cluster.kubectl.start(args)
  try {
    await once(required(child.stdout, 'the output of kubectl'), 'data', { signal: AbortSignal.timeout(30_000) })
  } finally {
    child.kill('SIGKILL')
  }
}

const database = ['--namespace', 'shop', 'deployment/db']

const sessions: readonly ((soak: Soak) => Promise<unknown>)[] = [
  ({ site }) => site.shoal('exec', '-p', 'shop', 'db', 'psql', '-c', 'truncate visits'),
  ({ site }) => site.cluster.kubectl.ok(['exec', '-i', ...database, '--', 'psql'], 'select 1'),
  (soak) => abandon(soak, ['exec', '-i', ...database, '--', 'sh', '-c', 'echo ready; read line']),
  (soak) => abandon(soak, ['logs', '--follow', '--tail=1', ...database]),
]

/** The boxes take turns: their daemon is restarted or killed, or they lose their power. */
async function restartBox({ site }: Soak, turn: number): Promise<void> {
  const box = required(site.boxes[turn % 2], 'a box')
  if (turn % 3 === 0) await boxIsOff(box).run(site, () => sleep(5_000))
  else await endDaemon(site, box, turn % 3 === 1 ? 'SIGTERM' : 'SIGKILL')
  await daemonServes(site, box)
  // Copies and rollouts need both boxes for a while.
  await sleep(15_000)
}

/** All of them but the visitors, whom the site brings. */
export const activities: readonly Activity[] = [
  { name: 'deployments with a database', minPerThird: 12, run: ({ site }, turn) => site.deploy({ version: turn + 1 }) },
  {
    name: 'deployments of a new image',
    minPerThird: 12,
    run: (soak, turn) => deployPage(soak, 'blog', turn, `environment: { VERSION: v${turn} }`),
  },
  { name: 'projects deployed and removed', minPerThird: 8, run: preview },
  { name: 'CronJob runs', minPerThird: 36, run: runCronJobs },
  { name: 'volume copies', minPerThird: 8, run: copyVolume },
  {
    name: 'backups',
    minPerThird: 8,
    run: ({ backUp }, turn) => (turn % 2 === 0 ? backUp(...backupSchedule) : backUp()),
  },
  { name: 'certificate renewals', minPerThird: 12, run: awaitRenewal },
  {
    name: 'exec and log sessions',
    minPerThird: 100,
    run: (soak, turn) => required(sessions[turn % sessions.length], 'a session')(soak),
  },
  { name: 'restarts of the boxes', minPerThird: 12, run: restartBox },
]
