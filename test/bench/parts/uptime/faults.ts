// The faults of `bench uptime`. Each begins, lasts while `meanwhile` runs, and is then repaired.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { buildImage, busyboxRecipe } from '../../../../node/cli/machines/images.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { eventually } from '../../../support/eventually.ts'
import { shutDown } from '../../../support/clusters/shutting-down.ts'
import { lan } from './layouts.ts'
import { type Site, until } from './site.ts'

/** Something that happens to a cluster. Those that are over at once do not call `meanwhile`. */
export interface Fault {
  readonly name: string
  readonly run: (site: Site, meanwhile: () => Promise<void>) => Promise<void>
}

const daemonPid = ({ cluster }: Site, name: string): Promise<number> =>
  eventually(`the daemon of ${name}`, async () => (await cluster.local.pids()).get(name)?.pid, 60_000)

/** Waits until a daemon serves as a member. */
export const daemonServes = ({ cluster }: Site, name: string): Promise<void> =>
  until(`the daemon of ${name} to serve`, async () => (await cluster.local.daemonState(name)).state === 'member')

/** Ends a daemon, and waits until its supervisor has started the next. */
export async function endDaemon(site: Site, name: string, signal: NodeJS.Signals): Promise<void> {
  const pid = await daemonPid(site, name)
  process.kill(pid, signal)
  await until(`another daemon on ${name}`, async () => (await daemonPid(site, name)) !== pid)
}

async function switchOff(site: Site, names: readonly string[], meanwhile: () => Promise<void>): Promise<void> {
  const { local } = site.cluster
  await site.switchOff(...names)
  await meanwhile()
  await Promise.all(names.map((name) => local.startMachine(name)))
}

async function cutLine({ cluster, layout }: Site, name: string, meanwhile: () => Promise<void>): Promise<void> {
  const { local } = cluster
  const set = (isUp: boolean) =>
    layout === lan ? local.setLink(name, isUp) : local.cause(name, { kind: 'line', change: { isUp } })
  await set(false)
  await meanwhile()
  await set(true)
}

/** As by `systemctl restart`. */
export const daemonRestarts: Fault = {
  name: 'the daemon restarts',
  run: async (site) => {
    await endDaemon(site, site.server, 'SIGTERM')
    await daemonServes(site, site.server)
  },
}

/** It is killed five times, at later and later moments of its start. */
export const daemonCrashes: Fault = {
  name: 'the daemon crashes in a loop',
  run: async (site) => {
    for (const livesMs of [0, 500, 1_000, 2_000, 4_000]) {
      await sleep(livesMs)
      await endDaemon(site, site.server, 'SIGKILL')
    }
    await daemonServes(site, site.server)
  },
}

/** All its threads stand still. */
export const daemonHangs: Fault = {
  name: 'the daemon hangs',
  run: async (site, meanwhile) => {
    const pid = await daemonPid(site, site.server)
    process.kill(pid, 'SIGSTOP')
    await meanwhile().finally(() => process.kill(pid, 'SIGCONT'))
  },
}

/** It is killed, and no other is started. */
export const daemonIsDown: Fault = {
  name: 'the daemon is down',
  run: async (site, meanwhile) => {
    await site.cluster.whileDown(site.server, meanwhile)
    await daemonServes(site, site.server)
  },
}

/** Restarts the daemons one after the other, from the sources as they are now. */
export async function restartDaemons(site: Site): Promise<void> {
  await site.shoal('link')
  for (const name of [...site.boxes, site.server]) {
    await endDaemon(site, name, 'SIGTERM')
    await daemonServes(site, name)
  }
}

/** To a build with the next feature level. */
export const upgrade: Fault = {
  name: 'a rolling upgrade',
  run: async (site) => {
    const limits = join(site.folder, 'node/peer/limits.ts')
    const text = await readFile(limits, 'utf8')
    await writeFile(
      limits,
      text.replace(/(?<=highestLevel = )\d+/, (level) => String(Number(level) + 1)),
    )
    await restartDaemons(site)
  },
}

/** The first image loses its name, and a Pod is scheduled while the Nodes list it so. */
export const imageLoadedTwice: Fault = {
  name: 'an image is loaded twice',
  run: async (site, meanwhile) => {
    const archive = join(site.folder, 'twice.tar')
    const empty = { ...busyboxRecipe, name: 'localhost/twice:latest', packages: [], finish: () => undefined }
    for (const version of [1, 2]) {
      await buildImage({ ...empty, environment: [`VERSION=${version}`] }, archive, site.folder)
      await site.shoal('image', 'load', archive)
    }
    await meanwhile()
    const { kubectl } = site.cluster
    await kubectl.ok(['run', 'any', '--image=busybox', '--restart=Never', '--', 'true'])
    await until(
      'the Pod to have run',
      async () => (await site.cluster.pods('run=any'))[0]?.status?.phase === 'Succeeded',
    )
  },
}

/** A machine other than the server loses its power. */
export const boxIsOff = (name: string): Fault => ({
  name: `${name} is off`,
  run: (site, meanwhile) => switchOff(site, [name], meanwhile),
})

/** The line of a machine's home; on a LAN, its cable. */
export const lineDrops = (name: string): Fault => ({
  name: `the line of ${name} drops`,
  run: (site, meanwhile) => cutLine(site, name, meanwhile),
})

/** It loses its power. */
export const serverIsOff: Fault = {
  name: 'the server is off',
  run: (site, meanwhile) => site.downtime(() => switchOff(site, [site.server], meanwhile)),
}

/** Neither visitors nor the other machines reach it. */
export const serverIsCutOff: Fault = {
  name: 'the line of the server drops',
  run: (site, meanwhile) => site.downtime(() => cutLine(site, site.server, meanwhile)),
}

/** In order, as by `reboot`. */
export const serverReboots: Fault = {
  name: 'the server reboots',
  run: (site) =>
    site.downtime(async () => {
      await shutDown(site.cluster, site.server)
      // The disk keeps everything.
      await site.cluster.local.killMachine(site.server)
      await sleep(5_000)
      await site.cluster.local.startMachine(site.server)
    }),
}

/** All machines lose their power. The others start only after the server has served alone. */
export const powerCut: Fault = {
  name: 'a power cut, and only the server comes back',
  run: (site, meanwhile) =>
    switchOff(site, site.boxes, async () => {
      await serverIsOff.run(site, () => sleep(2_000))
      await meanwhile()
    }),
}

/** On a LAN both replicas get requests, so this machine serves the site too. */
export const replicaIsLost: Fault = {
  name: 'the machine of the second replica is off',
  run: async (site, meanwhile) => {
    const box = required((await site.boxesWithReplica())[0], 'a replica on another machine')
    await site.downtime(() => site.cluster.local.killMachine(box))
    await meanwhile()
    await site.cluster.local.startMachine(box)
  },
}

/** It stays off until the site serves from a copy on another machine. */
export const serverIsLost: Fault = {
  name: 'the server is lost',
  run: async (site) => {
    const lost = site.server
    await site.downtime(() => site.cluster.local.killMachine(lost))
    await site.followVolume()
    await site.cluster.local.startMachine(lost)
  },
}
