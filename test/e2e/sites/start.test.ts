// The page of first steps, typed as it stands on a laptop that is no peer: a server by ssh, a DNS record, an
// application on HTTPS. The server has Debian's sshd, the laptop its buildah, and pebble is the certificate authority.
// Needs root.
import { deepEqual } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { report } from '../../support/clusters/cluster.ts'
import { testImage } from '../../support/kubelet/containerd.ts'
import { Pebble } from '../../support/ingress/pebble.ts'
import { type SshMachine, SshMachines } from '../../support/clusters/ssh-machines.ts'
import { missingLines, pageBlocks, type Shell } from '../../support/docs/start-page.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/start.md'), 'utf8')

/** The name in the page's table of DNS records. */
const recordName = /^\| `(\S+)` \| `A` \|/m.exec(page)?.[1] ?? ''

describe('e2e / first steps', function () {
  this.timeout(300_000)
  const lab = new SshMachines()
  let laptop: SshMachine
  let server: SshMachine
  let pebble: Pebble
  let shell: Shell

  const nameServer = (name: string) => laptop.sh(`echo '${server.address} ${name}' >> /etc/hosts`)

  before(async () => {
    laptop = await lab.start()
    server = await lab.machineForPods('server')
    await nameServer('server.example.org')
    await laptop.sh("sed -i 's/^\\*/server.example.org/' ~/.ssh/known_hosts")
    // No registry is there for the Dockerfile's FROM.
    const container = await laptop.sh(`buildah from --quiet docker-archive:${await testImage('busybox')}`)
    await laptop.sh(`buildah commit --quiet --squash --rm ${container} docker.io/library/busybox`)
    pebble = await Pebble.at({ address: laptop.address, enter: ['nsenter', '--target', laptop.pid, '--net'] })
    const root = await pebble.rootFile()
    shell = lab.shell({
      ...pebble.environment,
      CURL_CA_BUNDLE: root,
      NODE_EXTRA_CA_CERTS: root,
      SHOAL_BUILDER: 'buildah',
    })
  })
  after(async () => {
    shell?.end()
    await pebble?.stop()
    await lab.end()
  })

  for (const block of pageBlocks(page)) {
    it(block.commands.trim().split('\n')[0] ?? '', async () => {
      if (block.commands.startsWith('getent'))
        await Promise.all([nameServer(recordName), pebble.point(recordName, server.address)])
      const startMs = performance.now()
      const output = await shell.run(block.commands)
      report('typed', startMs)
      deepEqual(missingLines(block, output), [], output)
    })
  }
})
