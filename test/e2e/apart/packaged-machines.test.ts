// `shoal upgrade` on machines to which Shoal came as a Debian package, where policy-rc.d lets packages restart nothing.
// They are two and a witness, which takes part like the others: it gets the new version, and if it does not come back
// in one, nobody gets that.
import { deepEqual, equal, match, notEqual } from 'node:assert/strict'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildIn } from '../../../node/platform/build.ts'
import { type CommandResult, report, run, type TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { installedMachines } from '../../support/clusters/installed-machines.ts'
import { steadyPods } from '../../support/clusters/steady-pods.ts'

const root = join(import.meta.dirname, '../../..')

describe('e2e / packaged machines', function () {
  this.timeout(400_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-newer-'))
  let cluster: TestCluster

  before(async () => {
    for (const name of ['shoal', 'package.json', 'package-lock.json', 'docs', 'node', 'protocol', 'sim'])
      cpSync(join(root, name), join(folder, name), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
    cluster = await installedMachines('dpkg', '--apart')
    await told('peer-2', 'init')
    await told('peer-3', 'join', await told('peer-2', 'token', 'create'))
    await told('peer-1', 'join', await told('peer-2', 'token', 'create', '--witness'))
    await eventually(
      'three to vote',
      async () => {
        const roles = (await cluster.local.status('peer-2')).peers.map(({ name, role }) => `${name} ${role}`)
        return ['peer-1 witness', 'peer-3 voter'].every((one) => roles.includes(one))
      },
      60_000,
    )
    equal((await cluster.kubectlOn('peer-2', ['apply', '-f', '-'], steadyPods)).status, 0)
    equal((await cluster.kubectlOn('peer-2', ['rollout', 'status', 'daemonset/steady', '--timeout=90s'])).status, 0)
  })
  after(async () => {
    await cluster?.purge()
    rmSync(folder, { recursive: true, force: true })
  })

  const told = async (name: string, ...args: readonly string[]): Promise<string> => {
    const { status, stdout, stderr } = await cluster.shoal(...args, '--data-dir', cluster.dataDirectory(name))
    equal(status, 0, `${args.join(' ')} on ${name}: ${stderr}`)
    return stdout.trim()
  }
  /** From the changed clone. */
  const upgrade = async (...args: readonly string[]): Promise<CommandResult> => {
    const startMs = performance.now()
    const result = await run(
      join(folder, 'shoal'),
      ['upgrade', ...args, '--data-dir', cluster.dataDirectory('peer-2')],
      process.env,
      undefined,
      390_000,
    )
    report('shoal upgrade', startMs)
    return result
  }
  /** What lies on each machine, what dpkg says of it, and what runs. */
  const versions = (): Promise<readonly (readonly [string | undefined, string, number | undefined])[]> =>
    Promise.all(
      cluster.names.map(
        async (name) =>
          [
            (await buildIn(join(cluster.local.machine(name).lib, 'disk/opt/shoal')))?.id,
            await cluster.inside(name, 'dpkg-query', '--show', '--showformat=${db:Status-Status} ${Version}', 'shoal'),
            (await cluster.local.pids()).get(name)?.pid,
          ] as const,
      ),
    )
  const containers = async (): Promise<readonly string[]> => {
    const { stdout } = await cluster.kubectlOn('peer-2', [
      'get',
      'pods',
      '-l',
      'app=steady',
      '-o',
      'jsonpath={.items[*].status.containerStatuses[0].containerID}',
    ])
    return stdout.split(' ').sort()
  }

  it('all get the version of a clone, the witness too, and Pods run on', async () => {
    const [before, pods] = [await versions(), await containers()]
    equal(pods.length, 2)
    writeFileSync(join(folder, 'node/main.ts'), `${readFileSync(join(folder, 'node/main.ts'), 'utf8')}\n// Newer.\n`)
    const newer = (await buildIn(folder))?.id
    const { status, stdout, stderr } = await upgrade()
    equal(status, 0, stdout + stderr)
    match(stdout, /peer-1 runs the new version[^]*all machines run version/)
    const after = await versions()
    deepEqual(
      after.map(([build]) => build),
      [newer, newer, newer],
    )
    for (const [at, [, version, pid]] of after.entries()) {
      match(version, /^installed /)
      notEqual(version, before[at]?.[1])
      notEqual(pid, before[at]?.[2])
    }
    deepEqual(await containers(), pods)
  })

  it('a version in which the witness does not come back: nobody keeps it', async () => {
    const [before, pods] = [await versions(), await containers()]
    const broken = join(folder, 'broken')
    mkdirSync(broken)
    const installed = join(cluster.local.machine('peer-2').lib, 'disk/opt/shoal')
    await cluster.must('cp', '-al', installed, broken)
    const daemon = join(broken, 'shoal/node/daemon.ts')
    rmSync(daemon)
    writeFileSync(
      daemon,
      `${readFileSync(join(installed, 'node/daemon.ts'), 'utf8')}\nif (hostname() === 'peer-1') throw new TypeError('it does not like this machine')\n`,
    )
    cluster.expectCrashes(/it does not like this machine/)
    await cluster.must('tar', '-cf', join(folder, 'broken.tar'), '-C', broken, '--exclude=shoal/.cache', 'shoal')
    const { status, stdout, stderr } = await upgrade(join(folder, 'broken.tar'))
    equal(status, 1, stdout + stderr)
    match(stderr, /was rolled back .*peer-1: the new version of the daemon did not start[^]*SHOAL_UPGRADE_WENT_BACK/)
    deepEqual(
      (await versions()).map(([build]) => build),
      before.map(([build]) => build),
    )
    deepEqual(await containers(), pods)
  })
})
