// A release on machines without a network: install.sh, `shoal add`, the Debian package, the upgrade from the version
// before, and `shoal uninstall`. The cases of a suite build on each other.
import { doesNotMatch, equal, match } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { debianArchitecture } from '../../../node/cli/installing/debian-package.ts'
import { ownVersion } from '../../../node/platform/files/version.ts'
import { firstReleasedCommit } from '../../runner/commits.ts'
import { builtRelease } from '../../support/cli/release.ts'
import { type SshMachine, SshMachines } from '../../support/clusters/ssh-machines.ts'
import { eventually } from '../../support/eventually.ts'
import { kubectlPath } from '../../support/kubectl.ts'

const root = join(import.meta.dirname, '../../..')
const architecture = debianArchitecture(process.arch)
const waitMs = 300_000

/** It notes in its volume that it was stopped gracefully. */
const database = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: db }
spec:
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }, { name: ram, emptyDir: { medium: Memory } }]
  containers:
  - name: db
    image: registry.k8s.io/pause:3.6
    command: [/bin/sh, -c, 'trap "echo stopped > /data/note; exit" TERM; sleep 99999 & wait']
    volumeMounts: [{ name: data, mountPath: /data }, { name: ram, mountPath: /ram }]`

const footprint = `nft --stateless list ruleset; ip -4 route; ip rule; ip -4 -brief address; ip netns
  grep -E ' /(run|var/lib)/shoal' /proc/mounts
  for name in containerd shoal wireguard MainThread; do pgrep -l -r D,R,S $name; done; pgrep -axf 'sleep 99999'
  find /opt /usr/local/bin /usr/local/lib /usr/bin /etc/systemd /usr/lib/systemd -maxdepth 3 -name '*shoal*' -prune`
const data = "find /etc /run /var/lib -maxdepth 3 -name 'shoal*' ! -name '*.lock' ! -name '*.sock'"
const runningNodeVersions = `find /proc/[0-9]*/exe -lname '/opt/shoal*/bin/node*' -exec {} --version ';' | sort -u`

function pinnedNodeVersion(project: string): string {
  const { optionalDependencies } = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'))
  return `v${optionalDependencies[`node-linux-${process.arch}`]}`
}

const kubectl = (machine: SshMachine, line: string): Promise<string> => machine.sh(`${kubectlPath()} ${line}`)
const awaitDaemon = (machine: SshMachine): Promise<unknown> =>
  eventually('the daemon', async () => (await machine.sh('shoal state 2>&1 || true')) === 'fresh', waitMs)

describe('e2e / release / nodes', function () {
  this.timeout(1_200_000)
  const work = mkdtempSync(join(tmpdir(), 'shoal-release-nodes-'))
  const lab = new SshMachines()
  let release: string
  let laptop: SshMachine

  before(async () => {
    release = await builtRelease(work, '--only', `linux-${architecture}`)
    laptop = await lab.start()
  })
  after(async () => {
    await lab.end()
    rmSync(work, { recursive: true })
  })

  describe('a node of the version before', () => {
    let server: SshMachine
    let untouched: string

    before(async () => {
      server = await lab.machineForPods('server')
      await server.sh('iptables-nft -P FORWARD DROP; iptables-nft -A FORWARD -s 10.0.0.0/8 -j ACCEPT')
      untouched = await server.sh(footprint)
      execFileSync('git', ['archive', '--prefix=shoal/', '-o', join(work, 'old.tar'), firstReleasedCommit], {
        cwd: root,
      })
      execFileSync('tar', ['-xf', 'old.tar'], { cwd: work })
      // Its launcher installs the Node and the packages of that version, which the upgrade has to replace too.
      execFileSync(join(work, 'shoal/shoal'), ['--help'], { stdio: 'pipe' })
      await server.sh(`set -e; cd ${work}
        tar -xf ${release}/shoal-*-linux-${architecture}.tar.gz shoal/images; shoal/shoal install`)
      await awaitDaemon(server)
      await server.sh('shoal init && shoal kubeconfig --merge')
      await kubectl(server, 'wait --for=create serviceaccount/default --timeout=100s')
      await kubectl(server, `apply -f - <<'END'\n${database}\nEND`)
      await kubectl(server, 'wait --for=condition=Ready pod/db --timeout=200s')
      // A new node refuses upgrades until it has reported its build.
      const ask = 'curl -s --unix-socket /var/lib/shoal/shoal.sock http://localhost/upgrade/may'
      await eventually('its report', async () => (await server.sh(ask)).includes('"machines":1'), waitMs)
    })

    it('upgrades to the archive by its own command, under a running Pod', async () => {
      const container = (): Promise<string> => server.sh('pgrep -xf "sleep 99999"')
      const first = await container()
      equal(await server.sh(runningNodeVersions), pinnedNodeVersion(join(work, 'shoal')))
      const said = await server.sh(`shoal upgrade ${release}/shoal-*-linux-${architecture}.tar.gz`)
      match(said, new RegExp(`all machines run version ${ownVersion}`))
      match(await server.sh('shoal status'), new RegExp(`^cluster .* version ${ownVersion}\n`))
      equal(await container(), first)
      const isReplaced = async (): Promise<boolean> =>
        (await server.sh(runningNodeVersions)) === pinnedNodeVersion(root)
      await eventually('the new Node in all processes', isReplaced, waitMs)
    })

    it('names the volumes that a purge deletes, and needs a confirmation', async () => {
      match(await server.sh('! shoal uninstall --purge 2>&1'), /only node[^]*DELETED.*pvc-[^]*--yes/)
    })

    it('refuses to delete through a mount, and changes nothing', async () => {
      await server.sh('mkdir /run/photos && echo mine > /run/photos/one')
      for (const folder of ['/opt/shoal/my disk', '/etc/shoal/disk', '/var/lib/shoal/disk']) {
        await server.sh(`mkdir '${folder}' && mount --bind /run/photos '${folder}'`)
        match(await server.sh('! shoal uninstall --purge --yes 2>&1'), new RegExp(`${folder} is a mount point`))
        await server.sh(`umount '${folder}' && rmdir '${folder}'`)
      }
      equal(await server.sh('cat /run/photos/one; shoal state'), 'mine\nmember')
    })

    it('refuses to delete a data directory together with the program', async () => {
      await server.sh('echo SHOAL_DATA_DIR=/opt/shoal/data >> /etc/default/shoal')
      match(await server.sh('! shoal uninstall --yes 2>&1'), /data directory \/opt\/shoal\/data/)
      await server.sh("sed -i '$d' /etc/default/shoal")
    })

    it('is uninstalled with its Pods, mounts and network, and keeps its data', async () => {
      match(await server.sh(footprint), /table ip shoal[^]*kubelet\/pods[^]*\d containerd-shim[^]*\d sleep 99999/)
      await server.sh('shoal uninstall --yes')
      equal(await server.sh(footprint), untouched)
      equal(await server.sh('find /var/lib/shoal/volumes -name note -exec cat {} +'), 'stopped')
    })

    it('comes back with its Pod when Shoal is installed again, and is purged', async () => {
      await server.sh(`SHOAL_DOWNLOAD_URL=${release} sh ${release}/install.sh && shoal install`)
      await eventually('the Pod', async () => (await server.sh('pgrep -xf "sleep 99999" || true')) !== '', waitMs)
      await server.sh('shoal uninstall --purge --yes')
      equal(await server.sh(data), '')
      equal(await server.sh(footprint), untouched)
    })
  })

  describe('a new cluster', () => {
    let packaged: SshMachine
    let plain: SshMachine
    let untouched: string

    it('is made by the command of install.sh, also of a machine with the Debian package', async () => {
      packaged = await lab.machineForPods('packaged')
      plain = await lab.machineForPods('plain')
      untouched = await packaged.sh(footprint)
      await packaged.sh(`set -e; mkdir /var/lib/dpkg; touch /var/lib/dpkg/status
        SHOAL_INSTALL=asked dpkg --force-depends --force-unsafe-io -i ${release}/*_${architecture}.deb`)
      await packaged.sh('systemctl restart shoal')
      await laptop.sh(`SHOAL_DOWNLOAD_URL=${release} sh ${release}/install.sh`)
      const said = await laptop.sh(`shoal add root@${packaged.address} root@${plain.address}`)
      doesNotMatch(said, new RegExp(`${packaged.address}: copying`))
      await lab.nodes(2)
    })

    it('keeps its quorum when its only voter is uninstalled', async () => {
      match(await packaged.sh('shoal uninstall --purge --yes'), /has left the cluster/)
      equal(await packaged.sh(footprint), untouched)
      equal(await packaged.sh(`${data}; cat /var/lib/dpkg/status`), '')
      match(await plain.sh('shoal token create'), /^shoal1\./)
    })

    it('a node whose daemon is stopped needs --force', async () => {
      match(await plain.sh('systemctl stop shoal; ! shoal uninstall --yes 2>&1'), /SHOAL_CANNOT_LEAVE/)
      await plain.sh('shoal uninstall --yes --force && test ! -e /opt/shoal -a -e /var/lib/shoal/cluster.json')
    })

    it('the laptop loses the command and keeps its kubeconfig', async () => {
      await laptop.sh('shoal uninstall --purge --yes && test -s ~/.kube/config')
      equal(await laptop.sh("find /usr/local -maxdepth 2 -name 'shoal*'"), '')
    })
  })
})
