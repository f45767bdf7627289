// `shoal upgrade` on machines on which Shoal is installed, one of them a guest: a newer version for all while a Pod
// runs on, also for one that was off meanwhile; and one that a single machine cannot run, so that all go back.
import { deepEqual, equal, match } from 'node:assert/strict'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { highestLevel } from '../../../node/peer/limits.ts'
import { buildIn } from '../../../node/platform/build.ts'
import { type CommandResult, report, run, type TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { installedMachines } from '../../support/clusters/installed-machines.ts'
import { steadyPods } from '../../support/clusters/steady-pods.ts'

const root = join(import.meta.dirname, '../../..')
const guest = 'peer-4'

describe('e2e / installed machines', function () {
  this.timeout(600_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-newer-'))
  let cluster: TestCluster

  before(async () => {
    for (const name of ['shoal', 'package.json', 'package-lock.json', 'docs', 'node', 'protocol', 'sim'])
      cpSync(join(root, name), join(folder, name), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
    cluster = await installedMachines('shoal install', '--guests', '1')
  })
  after(async () => {
    await cluster?.purge()
    rmSync(folder, { recursive: true, force: true })
  })

  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(join(folder, file), change(readFileSync(join(folder, file), 'utf8')))
  /** From the changed clone. */
  const upgrade = async (...args: readonly string[]): Promise<CommandResult> => {
    const startMs = performance.now()
    const result = await run(
      join(folder, 'shoal'),
      ['upgrade', ...args],
      { ...process.env, SHOAL_HOME: cluster.home },
      undefined,
      590_000,
    )
    report('shoal upgrade', startMs)
    return result
  }
  const builds = (): Promise<readonly (string | undefined)[]> =>
    Promise.all(
      cluster.names.map(async (name) => (await buildIn(join(cluster.local.machine(name).lib, 'disk/opt/shoal')))?.id),
    )
  const containers = async (names: readonly string[]): Promise<readonly string[]> =>
    (await cluster.pods('app=steady'))
      .filter(({ spec }) => names.includes(spec?.nodeName ?? ''))
      .map(({ status }) => status?.containerStatuses?.[0]?.containerID ?? '')
      .sort()

  it('all get the version of a clone, one that was off when it returns; Pods run on, and the feature level rises at last', async () => {
    await cluster.apply(steadyPods)
    await cluster.kubectl.ok(['rollout', 'status', 'daemonset/steady', '--timeout=60s'])
    const leader = (await cluster.local.status()).leader
    const [off = ''] = cluster.others(leader)
    const rest = cluster.others(off)
    const before = await containers(rest)
    equal(before.length, 3)
    await cluster.local.killMachine(off)
    await eventually(
      'its death',
      async () => (await cluster.local.status(leader)).peers.find(({ name }) => name === off)?.state === 'dead',
      20_000,
    )
    edit('node/peer/limits.ts', (text) => text.replace(/highestLevel = \d+/, `highestLevel = ${highestLevel + 1}`))
    const newer = (await buildIn(folder))?.id
    // As from a laptop, through a peer that restarts in its turn.
    const server = `https://${cluster.address(leader)}:6443`
    const { status, stdout, stderr } = await upgrade('--kubeconfig', cluster.kubeconfig, '--server', server)
    equal(status, 0, stdout + stderr)
    match(stdout, new RegExp(`all machines that are on run version .*; ${off} will when they return`))
    deepEqual(await containers(rest), before)
    equal((await cluster.local.status(leader)).featureLevel, highestLevel)
    await cluster.local.startMachine(off)
    const startMs = performance.now()
    await eventually(
      'the level of the new version',
      async () => (await cluster.local.status(leader).catch(() => undefined))?.featureLevel === highestLevel + 1,
      120_000,
    )
    report(`${off} was back, and upgraded`, startMs)
    deepEqual(await builds(), [newer, newer, newer, newer])
    deepEqual(await containers(rest), before)
  })

  it('a package that one machine cannot run: whoever took it before gives it back, and Pods run on', async () => {
    const before = [await builds(), await containers(cluster.names)]
    // Who does not vote comes first, the leader last.
    const first = guest
    const [second = ''] = cluster.others((await cluster.local.status()).leader)
    // What is installed is a package, too.
    const installed = join(cluster.local.machine(first).lib, 'disk/opt/shoal')
    const broken = join(folder, 'broken')
    mkdirSync(broken)
    await cluster.must('cp', '-al', installed, broken)
    const daemon = join(broken, 'shoal/node/daemon.ts')
    rmSync(daemon)
    writeFileSync(
      daemon,
      `${readFileSync(join(installed, 'node/daemon.ts'), 'utf8')}\nif (hostname() === '${second}') throw new TypeError('it does not like this machine')\n`,
    )
    cluster.expectCrashes(/it does not like this machine/)
    await cluster.must('tar', '-cf', join(folder, 'broken.tar'), '-C', broken, '--exclude=shoal/.cache', 'shoal')
    const { status, stdout, stderr } = await upgrade(join(folder, 'broken.tar'))
    equal(status, 1, stdout + stderr)
    match(
      stderr,
      new RegExp(`was rolled back .*${second}: the new version of the daemon did not start[^]*SHOAL_UPGRADE_WENT_BACK`),
    )
    match(stdout, new RegExp(`${first} runs the new version[^]*${first} goes back to the version that it had`))
    deepEqual([await builds(), await containers(cluster.names)], before)
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'node', '--all', '--timeout=60s'])
  })

  it('refuses what cannot be: a version that does not know the agreed level, and what is no package', async () => {
    edit('node/peer/limits.ts', (text) => text.replace(/highestLevel = \d+/, `highestLevel = ${highestLevel}`))
    match((await upgrade()).stderr, /SHOAL_PACKAGE_TOO_OLD/)
    match((await upgrade(join(folder, 'package.json'))).stderr, /SHOAL_NOT_A_PACKAGE/)
  })
})
