// Installing below a folder: what lies where, and again with a newer version. That the command starts where there is no network
// is tried in a namespace without one.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { copyFileSync, cpSync, existsSync, mkdirSync, readdirSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { execFileSync, spawnSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { badArgument, installedByApt } from '../../../../node/cli/errors.ts'
import { install, installByDpkg } from '../../../../node/cli/installing/install.ts'
import { units } from '../../../../node/cli/installing/machine-files.ts'
import { smallProject, textOf, type SmallProject } from '../../../support/cli/small-project.ts'

const launcher = join(import.meta.dirname, '../../../../shoal')

describe('cli / installing / install', () => {
  let small: SmallProject
  let root: string
  beforeEach(() => {
    small = smallProject()
    root = join(small.folder, 'machine')
    cpSync(small.packages, join(small.project, 'bundle/packages'), { recursive: true })
    mkdirSync(join(small.project, 'bundle/images'))
    writeFileSync(join(small.project, 'bundle/images/web.tar'), 'WEB')
  })
  afterEach(() => rmSync(small.folder, { recursive: true }))

  const run = (): Promise<boolean> => install({ project: small.project, node: small.node, root, cniPlugins: '/usr/lib/cni' }, { step: () => undefined })

  it('puts the project, the command, a runtime of its own and the units in place, and starts nothing there', async () => {
    equal(await run(), false)
    deepEqual(readdirSync(join(root, 'opt/shoal/images')).sort(), ['00-pause.tar', '00-pause.tar.recipe', 'web.tar'])
    equal(readlinkSync(join(root, 'usr/local/bin/shoal')), '/opt/shoal/shoal')
    match(textOf(root, 'etc/shoal/containerd.toml'), /root = "\/var\/lib\/shoal-containerd"[^]*address = "\/run\/shoal-containerd\/containerd\.sock"/)
    match(textOf(root, 'etc/systemd/system/shoal.service'), /SHOAL_CRI_ENDPOINT=\/run\/shoal-containerd\/containerd\.sock/)
    match(textOf(root, 'etc/systemd/system/shoal-containerd.service'), /--config \/etc\/shoal\/containerd\.toml/)
    equal(readlinkSync(join(root, 'etc/systemd/system/multi-user.target.wants/shoal.service')), '/etc/systemd/system/shoal.service')
    equal(readlinkSync(join(root, 'etc/systemd/system/multi-user.target.wants/shoal-shutdown.service')), '/etc/systemd/system/shoal-shutdown.service')
    match(textOf(root, 'etc/systemd/logind.conf.d/zz-shoal.conf'), /^InhibitDelayMaxSec=300$/m)
    match(textOf(root, 'etc/systemd/network/00-shoal.network'), /^Unmanaged=yes$/m)
    match(textOf(root, 'etc/NetworkManager/conf.d/shoal.conf'), /^managed=0$/m)
    equal(existsSync(join(root, 'opt/shoal/bundle')), false)
  })

  it('has needrestart skip its units, and no others', async () => {
    await run()
    // needrestart evaluates the file, and matches each unit against the keys.
    const perl = `my %nrconf = (override_rc => { qr(^docker) => 0 }); eval do { local $/; <STDIN> }; die $@ if $@;
      for my $unit (@ARGV) {
        print "$unit " if grep { $unit =~ $_ && !$nrconf{override_rc}{$_} } keys %{$nrconf{override_rc}}
      }`
    const skipped = [...units, 'docker.service']
    const asked = [...skipped, 'containerd.service', 'shoal-site.service']
    const input = textOf(root, 'etc/needrestart/conf.d/shoal.conf')
    equal(execFileSync('perl', ['-e', perl, ...asked], { input, encoding: 'utf8' }).trim(), skipped.join(' '))
  })

  it('a newer version takes the place of the old one; what somebody configured stays', async () => {
    await run()
    writeFileSync(join(root, 'etc/default/shoal'), 'SHOAL_NAME=alpha\n')
    writeFileSync(join(root, 'opt/shoal/old'), '')
    writeFileSync(join(small.project, 'node/main.ts'), 'newer')
    await run()
    equal(textOf(root, 'opt/shoal/node/main.ts'), 'newer')
    equal(textOf(root, 'etc/default/shoal'), 'SHOAL_NAME=alpha\n')
    deepEqual(readdirSync(join(root, 'opt')), ['shoal'])
    equal(existsSync(join(root, 'opt/shoal/old')), false)
  })

  it('changes nothing where Shoal came as a Debian package', async () => {
    mkdirSync(join(root, 'var/lib/dpkg/info'), { recursive: true })
    writeFileSync(join(root, 'var/lib/dpkg/info/shoal.prerm'), '')
    await rejects(run(), installedByApt.is)
    equal(existsSync(join(root, 'opt')), false)
  })

  it('there dpkg gets a package of this copy, when told so', async () => {
    const byDpkg = (): Promise<void> => installByDpkg({ project: small.project, node: small.node, root, cniPlugins: '' }, { step: () => undefined })
    writeFileSync(join(small.project, 'package.json'), '{ "version": "0.1.0" }')
    await run()
    await rejects(byDpkg(), badArgument.is)
    mkdirSync(join(root, 'var/lib/dpkg/info'), { recursive: true })
    writeFileSync(join(root, 'var/lib/dpkg/info/shoal.prerm'), '')
    writeFileSync(join(small.project, 'node/main.ts'), 'newer')
    // Instead of installing it, this one says what is in the package.
    const { PATH } = process.env
    writeFileSync(join(small.folder, 'dpkg'), `#!/bin/sh\nfor last; do :; done\necho "$*" > ${small.folder}/asked\ndpkg-deb --fsys-tarfile "$last" | tar -xO ./opt/shoal/node/main.ts >> ${small.folder}/asked\n`, { mode: 0o755 })
    process.env['PATH'] = `${small.folder}:${PATH}`
    try {
      await byDpkg()
    } finally {
      process.env['PATH'] = PATH
    }
    deepEqual(readdirSync(join(root, 'opt')), ['shoal'])
    match(textOf(small.folder, 'asked'), /--install \S+\/shoal\.deb\nnewer$/)
  })

  it('from /opt/shoal itself it copies nothing', async () => {
    await run()
    writeFileSync(join(root, 'opt/shoal/mark'), '')
    await install({ project: join(root, 'opt/shoal'), node: small.node, root, cniPlugins: '/usr/lib/cni' }, { step: () => undefined })
    equal(existsSync(join(root, 'opt/shoal/mark')), true)
  })

  it('the launcher installs without a network', function () {
    this.timeout(30_000)
    const alone = process.getuid?.() === 0 ? ['--net'] : ['--user', '--map-root-user', '--net']
    const printed = execFileSync('unshare', [...alone, launcher, 'install', '--help'], { encoding: 'utf8' })
    match(printed, /--root <folder>/)
  })

  it('the launcher installs packages when package-lock.json wants others than npm has installed', () => {
    const checkout = join(small.folder, 'checkout')
    const put = (path: string, text: string): void => {
      mkdirSync(dirname(join(checkout, path)), { recursive: true })
      writeFileSync(join(checkout, path), text, { mode: 0o755 })
    }
    const locked = (packages: object): void => put('package-lock.json', JSON.stringify({ packages: { '': {}, ...packages } }, null, 2))
    put('package.json', '{ "type": "module" }')
    put('node/main.ts', '')
    copyFileSync(launcher, join(checkout, 'shoal'))
    put('home/package.json', '{}')
    put('home/debian/usr/bin/npm', "require('fs').cpSync('package-lock.json', 'node_modules/.package-lock.json')")
    mkdirSync(join(checkout, `.cache/node/node_modules/node-linux-${process.arch}/bin`), { recursive: true })
    symlinkSync(process.execPath, join(checkout, `.cache/node/node_modules/node-linux-${process.arch}/bin/node`))
    const installs = (more = {}): boolean => spawnSync(join(checkout, 'shoal'), { env: { ...process.env, ...more, SHOAL_HOME: join(checkout, 'home') }, encoding: 'utf8' }).stderr.includes('npm ci')
    const missing = { 'node_modules/tests': { version: '1.0.0', dev: true }, 'node_modules/elsewhere': { version: '1.0.0', optional: true } }
    locked({ 'node_modules/a': { version: '1.0.0' } })
    equal(installs(), true)
    locked({ 'node_modules/a': { version: '1.0.0' }, ...missing })
    equal(installs(), false)
    equal(installs({ WITH_TEST_PACKAGES: 'true' }), true)
    locked({ 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '1.0.0' } })
    equal(installs(), true)
    locked({ 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '1.0.1' } })
    equal(installs(), true)
  })
})
