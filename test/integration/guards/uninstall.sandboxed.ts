// `shoal uninstall` with its real scripts and paths. commands.test.ts and the mutation tests run this file in a sandbox.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { existsSync, lstatSync, rmSync } from 'node:fs'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'
import { files, MachineBench } from './benches/machine.ts'
import { answering, assertPermitted, assertRefused, refusedAttempts, titleOf } from './guard.ts'
import { machineGuards } from './table/machine.ts'

const home = '/run/test/home'
const isThere = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined

/** The sandbox may not mount anything, so the table of mounts only says so. */
function mountAt(...paths: readonly string[]): void {
  const { readFile } = fs
  const table = paths.map((path) => `/dev/sdb ${path} ext4 rw 0 0`).join('\n')
  mock.method(fs, 'readFile', (...args: Parameters<typeof readFile>) =>
    args[0] === '/proc/self/mounts' ? Promise.resolve(table) : readFile(...args),
  )
  syncBuiltinESMExports()
}

describe('guards / uninstall', () => {
  const { getuid } = process
  let machine: MachineBench
  beforeEach(async () => void (machine = await MachineBench.start()))
  afterEach(() => {
    Object.assign(process, { getuid })
    mock.reset()
    syncBuiltinESMExports()
    return machine.stop()
  })

  async function uninstall(...flags: readonly string[]): Promise<string> {
    const { status, out, err } = await machine.run('uninstall', ['--yes', ...flags])
    equal(status, 0, err.join('\n'))
    return out.join('\n')
  }

  async function refusal(...flags: readonly string[]): Promise<string> {
    const { status, err } = await machine.run('uninstall', ['--yes', ...flags])
    deepEqual([status === 0, existsSync(files.program), existsSync(files.volume)], [false, true, true])
    return err.join('\n')
  }

  /** The command runs from a copy that install.sh or npm has put into a home. */
  function runFromHome(note: 'installed-command' | 'npm-package', text: string): void {
    machine.main = `${home}/1.0/node/main.ts`
    machine.write(machine.main)
    machine.write(`${home}/${note}`, `${text}\n`)
  }

  for (const guard of machineGuards) {
    for (const attempt of refusedAttempts(guard)) {
      it(`${titleOf(guard)}, but not ${attempt.title}`, async () =>
        assertRefused(machine, guard, await guard.arrange(machine), attempt))
    }
    it(titleOf(guard), async () => assertPermitted(machine, guard, await guard.arrange(machine)))
  }

  it('takes only the word purge for a purge, and names what is lost first', async () => {
    machine.write('/var/lib/shoal/volumes/.staging')
    machine.write(files.localCluster, '{}')
    const typing = (word: string, ...flags: readonly string[]) => answering(word, () => machine.run('uninstall', flags))
    const { status, out } = await typing('uninstall', '--purge')
    equal(status, 1)
    match(out.join('\n'), /\/var\/opt\/shoal is DELETED[^]*volumes: pvc-1\./)
    doesNotMatch((await typing('uninstall')).out.join('\n'), /DELETED|stays a node/)
    deepEqual([files.unit, files.logind, files.link, files.volume].map(isThere), [false, false, false, true])
    deepEqual([files.networkd, files.networkManager, files.needrestart].map(isThere), [false, false, false])
  })

  it('leaves its cluster first, and removes nothing if it cannot', async () => {
    machine.status.peers.push({ role: 'voter' })
    machine.refusedPath = '/leave'
    match(await refusal('--purge'), /SHOAL_CANNOT_LEAVE/)
    machine.refusedPath = ''
    await uninstall()
    deepEqual([machine.hasLeft, existsSync(files.volume)], [true, true])
  })

  it('does not leave a cluster that has removed it', async () => {
    machine.status = { removed: true, peers: [{ role: 'leader' }, { role: 'voter' }] }
    doesNotMatch(await uninstall(), /shoal up/)
    deepEqual([machine.hasLeft, machine.calls], [false, ''])
  })

  it('needs --force if the daemon fails', async () => {
    machine.refusedPath = '/status'
    match(await refusal(), /the daemon refuses/)
    await uninstall('--force')
  })

  it('needs a running daemon only on a member', async () => {
    await machine.stopDaemon()
    match(await refusal(), /SHOAL_CANNOT_LEAVE/)
    rmSync('/var/lib/shoal', { recursive: true })
    await uninstall()
  })

  it('without a service, deletes only with --purge, and only what an installation has left', async () => {
    await machine.stopDaemon()
    rmSync(files.unit)
    match(await uninstall(), /not installed/)
    rmSync(files.runtime)
    match(await uninstall('--purge'), /not installed/)
    machine.write(files.runtime)
    await uninstall('--purge')
    ok(!existsSync(files.volume))
  })

  it('deletes nothing if the node cannot be stopped', async () => {
    machine.write('/run/systemd/system/unit')
    machine.setProgram('systemctl', '[ "$1" != stop ]')
    match(await refusal('--purge'), /SHOAL_UNINSTALL_FAILED/)
  })

  it('refuses if a link leads the data directory into the program', async () => {
    machine.write(files.options, `SHOAL_DATA_DIR=${home}\n`)
    machine.link(home, '/opt/shoal/node')
    match(await refusal(), /data directory \/opt\/shoal\/node/)
  })

  for (const path of ['/var/lib/shoal/volumes', '/etc/shoal/authorities']) {
    it(`does not purge a disk that is mounted at ${path}`, async () => {
      mountAt(path)
      match(await refusal('--purge'), /is a mount point/)
      await uninstall()
    })
  }

  it('finds a mount behind a link', async () => {
    machine.write(`${home}/disk/file`)
    rmSync('/etc/shoal', { recursive: true })
    machine.link('/etc/shoal', home)
    mountAt(`${home}/disk`)
    match(await refusal('--purge'), /is a mount point/)
  })

  it("purges in spite of the data's own disk and the mounts of Pods", async () => {
    mountAt('/var/lib/shoal', '/var/lib/shoal/kubelet/pods/1', '/opt/shoal-other')
    await uninstall('--purge')
    ok(!existsSync(files.volume))
  })

  it('has dpkg purge the package only with --purge', async () => {
    machine.write('/var/lib/dpkg/info/shoal.list')
    machine.write('/run/systemd/system/unit')
    await uninstall()
    match(machine.calls, /dpkg --remove shoal\nsystemctl daemon-reload\n$/)
    await uninstall('--purge')
    match(machine.calls, /dpkg --purge shoal/)
  })

  it('keeps a clone, and a link to another installation', async () => {
    machine.write('/opt/shoal/.git/HEAD')
    machine.link(files.link, `${home}/gone`)
    await uninstall()
    deepEqual([files.unit, files.program, files.link].map(isThere), [false, true, true])
  })

  it('as an ordinary user, removes only their own command', async () => {
    process.getuid = () => 1000
    machine.write('/usr/local/lib/shoal/installed-command', files.link)
    match(await refusal('--purge'), /root/)
    runFromHome('installed-command', '/run/test/shoal')
    machine.link('/run/test/shoal', 'home/1.0/node/main.ts')
    match(await uninstall('--purge'), /stays a node/)
    deepEqual([home, '/run/test/shoal', files.program, files.volume].map(isThere), [false, false, true, true])
  })

  it('on a node, also removes the copy that install.sh has brought', async () => {
    machine.write('/usr/local/lib/shoal/installed-command', files.link)
    await uninstall()
    ok(!existsSync('/usr/local/lib/shoal'))
  })

  it("has npm remove a global package, and leaves a project's alone", async () => {
    process.getuid = () => 1000
    rmSync(files.unit)
    runFromHome('npm-package', '/srv/app/node_modules/shoal')
    match(await refusal(), /belongs to \/srv\/app/)
    runFromHome('npm-package', '/srv/npm/lib/node_modules/shoal')
    doesNotMatch(await uninstall(), /stays a node/)
    deepEqual([machine.calls, existsSync(home)], ['npm uninstall --global --prefix /srv/npm shoal\n', false])
  })
})
