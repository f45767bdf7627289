// The cluster of `bench soak`: the site of `bench uptime` on a server with two boxes, and around it a certificate
// authority, a backup schedule and CronJobs. Retention is so short that the first third of a run reaches its limits.
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { yardLayout } from '../../../../node/cli/machines/layout.ts'
import { openTunnel } from '../../../../node/cli/machines/tunnel.ts'
import type { Client } from '../../../../node/client/client.ts'
import { cronJobs } from '../../../../node/client/resource-types.ts'
import { hasProgram, isRoot } from '../../../runner/machine.ts'
import type { TestCluster } from '../../../support/clusters/cluster.ts'
import { buildahIn } from '../../../support/images/builds.ts'
import { Pebble } from '../../../support/ingress/pebble.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { oneHome } from '../uptime/layouts.ts'
import { Site } from '../uptime/site.ts'

/** The public machine, which never restarts. */
export const server = 'peer-1'
/** Where heap-probe.mjs listens on the server. */
export const probeFolder = '/run/heap-probes'
/** The values of the options that limit what a machine keeps. */
export const retention = { unusedImageSeconds: 20, journalMiB: 1, podLogsMiB: 1 } as const
/** Each time that it is set, the cluster makes a backup, restores it on trial and deletes old ones. */
export const backupSchedule = ['--every', '1d', '--keep', '3'] as const
/** CronJobs in the default namespace. There are many, since each runs at most once a minute. */
export const reportJobs: readonly string[] = Array.from({ length: 12 }, (_, index) => `report-${index}`)
/** One more, which always fails. */
export const brokenJob = 'broken'

const certificateSeconds = 45

/** What activities and samples work with. */
export interface Soak {
  readonly site: Site
  readonly client: Client
  readonly pebble: Pebble
  readonly backupFolder: string
  /** Runs `shoal backup --volumes` into that folder. */
  readonly backUp: (...flags: readonly string[]) => Promise<unknown>
}

/** What {@link canSoak} checks, for a message. */
export const soakNeeds = 'root, and the packages buildah, restic, busybox-static and curl'

/** Whether this machine can run the activities. */
export const canSoak = (): boolean => isRoot && ['buildah', 'restic', 'busybox', 'curl'].every(hasProgram)

/** Call before {@link openSoak}, if readings are to be taken. */
export function preloadHeapProbe(): void {
  const probe = new URL(`heap-probe.mjs?machine=${server}&folder=${probeFolder}`, import.meta.url)
  process.env['NODE_OPTIONS'] = `--import=${probe.href}`
}

/** Daemons inherit the environment of `shoal up`. */
function configureDaemons(): void {
  Object.assign(process.env, {
    SHOAL_UNUSED_IMAGE_SECONDS: retention.unusedImageSeconds,
    SHOAL_JOURNAL_SIZE: retention.journalMiB,
    SHOAL_LOG_RETENTION_MIB: retention.podLogsMiB,
  })
}

/** The kubeconfig of `shoal up` leads to any peer, but sessions must wear on the one that is measured. */
async function useServerApi(cluster: TestCluster): Promise<void> {
  const relay = createServer({ noDelay: true }, (socket) => {
    const upstream = openTunnel(yardLayout(cluster.home).tunnel, cluster.address(server), 6443)
    // The client reports a broken connection.
    pipeline(socket, upstream, socket, () => undefined)
  })
  const port = await reservePort()
  await once(relay.listen(port, '127.0.0.1').unref(), 'listening')
  const text = await readFile(cluster.kubeconfig, 'utf8')
  await writeFile(cluster.kubeconfig, text.replace(/(?<=server: )\S+/, `https://127.0.0.1:${port}`))
}

async function createCronJob(client: Client, name: string, script: string): Promise<void> {
  const containers = [{ name, image: 'busybox', imagePullPolicy: 'IfNotPresent', command: ['sh', '-c', script] }]
  const pod = { containers, restartPolicy: 'Never', nodeSelector: { 'kubernetes.io/hostname': server } }
  const jobTemplate = { spec: { backoffLimit: 0, template: { spec: pod } } }
  await client.resource(cronJobs).create({
    metadata: { namespace: 'default', name },
    spec: {
      schedule: '* * * * *',
      successfulJobsHistoryLimit: 1,
      suspend: true,
      concurrencyPolicy: 'Forbid',
      jobTemplate,
    },
  })
}

/** Makes the cluster, which `cleanUp` removes. Changes the environment of this process. */
export async function openSoak(cleanUp: AsyncDisposableStack): Promise<Soak> {
  configureDaemons()
  const site = cleanUp.adopt(await Site.open({ ...oneHome, name: 'soak' }), (opened) => opened.close())
  await useServerApi(site.cluster)
  const client = site.cluster.local.client()
  for (const name of reportJobs) await createCronJob(client, name, 'head -c 20000 /dev/urandom | base64')
  await createCronJob(client, brokenJob, 'echo broken; exit 1')
  await site.deploy({ hasCopy: true })

  const profiles = { default: { description: 'short', validityPeriod: certificateSeconds } }
  const pebble = await Pebble.beside(site.cluster, { delaySeconds: 1, config: { profiles } })
  cleanUp.defer(() => pebble.stop())
  // The supervisor finds the processes of a run by TMPDIR.
  const { TMPDIR: _, ...builder } = buildahIn(join(site.folder, 'builder'))
  Object.assign(process.env, builder, pebble.environment)
  await site.shoal('acme', 'setup', '--email', 'me@example.test', '--agree-terms')

  const backupFolder = join(site.folder, 'backups')
  const passphrase = join(site.folder, 'passphrase')
  await mkdir(backupFolder)
  await writeFile(passphrase, 'years in an hour\n')
  const source = ['--volumes', '--passphrase-file', passphrase, '--data-dir', site.cluster.dataDirectory(server)]
  const backUp: Soak['backUp'] = (...flags) => site.shoal('backup', backupFolder, ...source, ...flags)

  return { site, client, pebble, backupFolder, backUp }
}
