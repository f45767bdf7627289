// Four installed machines, of which one follows: an upgrade that is begun on the follower, and the follower's turn to
// reboot.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { highestLevel } from '../../../node/peer/limits.ts'
import { buildIn } from '../../../node/platform/build.ts'
import { rebootTaint } from '../../../node/upgrade/reboots/conductor.ts'
import { run, type TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { installedMachines } from '../../support/clusters/installed-machines.ts'
import { steadyPods } from '../../support/clusters/steady-pods.ts'
import { named, servesAs } from './followers.ts'

const root = join(import.meta.dirname, '../../..')
const variables = { SHOAL_HOLDERS: '3', SHOAL_REBOOT_WHEN_REQUIRED: 'true' }
const patienceMs = 300_000

describe('e2e / upkeep of a follower', function () {
  this.timeout(600_000)
  const clone = mkdtempSync(join(tmpdir(), 'shoal-newer-'))
  let cluster: TestCluster
  let follower: string

  before(async () => {
    for (const name of ['shoal', 'package.json', 'package-lock.json', 'docs', 'node', 'protocol', 'sim'])
      cpSync(join(root, name), join(clone, name), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(clone, 'node_modules'))
    Object.assign(process.env, variables)
    cluster = await installedMachines('shoal install', '--peers', '4')
    ;[follower = ''] = await named(cluster, 'peer-1', 'follower')
    await cluster.apply(steadyPods)
    await cluster.kubectl.ok(['rollout', 'status', 'daemonset/steady', '--timeout=90s'])
  })
  after(async () => {
    for (const name of Object.keys(variables)) Reflect.deleteProperty(process.env, name)
    await cluster?.purge()
    rmSync(clone, { recursive: true, force: true })
  })

  const containers = async (): Promise<ReadonlySet<string | undefined>> =>
    new Set((await cluster.pods('app=steady')).map(({ status }) => status?.containerStatuses?.[0]?.containerID))
  const buildOn = async (name: string): Promise<string | undefined> =>
    (await buildIn(join(cluster.local.machine(name).lib, 'disk/opt/shoal')))?.id
  const isTainted = async (): Promise<boolean> =>
    (await cluster.get<Node>('node', follower)).spec?.taints?.some(({ key }) => key === rebootTaint.key) === true

  it('an upgrade that is begun on it reaches all, Pods run on, and the feature level rises', async () => {
    const before = await containers()
    equal(before.size, cluster.names.length)
    const limits = join(clone, 'node/peer/limits.ts')
    writeFileSync(
      limits,
      readFileSync(limits, 'utf8').replace(/highestLevel = \d+/, `highestLevel = ${highestLevel + 1}`),
    )
    const newer = (await buildIn(clone))?.id
    const { status, stdout, stderr } = await run(
      join(clone, 'shoal'),
      ['upgrade', '--data-dir', cluster.dataDirectory(follower)],
      process.env,
      undefined,
      590_000,
    )
    equal(status, 0, stdout + stderr)
    deepEqual(new Set(await Promise.all(cluster.names.map(buildOn))), new Set([newer]))
    await eventually(
      'the new level',
      async () => (await cluster.local.status(follower)).featureLevel === highestLevel + 1,
      patienceMs,
    )
    deepEqual(await named(cluster, follower, 'follower'), [follower])
    deepEqual(await containers(), before)
  })

  it('it gets its turn to reboot, and takes Pods again afterwards', async () => {
    const { pid } = (await cluster.local.pids()).get(follower) ?? {}
    const path =
      readFileSync(`/proc/${pid}/environ`, 'utf8')
        .split('\0')
        .find((variable) => variable.startsWith('PATH=')) ?? ''
    const systemctl = await cluster.must('env', path, '/bin/sh', '-c', 'command -v systemctl')
    ok(systemctl.startsWith(cluster.home), `the daemon would call ${systemctl}`)
    await cluster.inside(follower, 'touch', '/run/reboot-required')
    await eventually('its reboot', () => existsSync(join(cluster.local.machine(follower).log, 'reboots')), patienceMs)
    ok(await isTainted())
    await cluster.local.killMachine(follower)
    await cluster.local.startMachine(follower)
    await servesAs(cluster, follower, 'follower')
    await eventually('the end of its turn', async () => !(await isTainted()), patienceMs)
  })
})
