// All that a laptop does, from a simulated Mac whose processor is not the server's. Needs root.
import { deepEqual, equal, match } from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { Mac } from '../../support/cli/mac.ts'
import { laptopAndServer } from '../../support/docs/laptop-and-server.ts'
import { followRunningGuide } from '../../support/docs/running-guide.ts'
import { testImage } from '../../support/kubelet/containerd.ts'

const server = 'root@server.example.org'

/** A Mac sends no images, so the server makes that of sandboxes from a package. This gives its apt a source for it. */
const offerPackage = (file: string): string => `set -e
  mkdir /run/packages && cd /run/packages && cp ${file} one.deb
  dpkg-deb --field one.deb > Packages
  printf 'Filename: ./one.deb\\nSize: %s\\nSHA256: %.64s\\n' $(wc -c < one.deb) "$(sha256sum one.deb)" >> Packages
  rm -f /etc/apt/sources.list.d/*
  echo 'deb [trusted=yes] copy:/run/packages ./' > /etc/apt/sources.list`

describe('e2e / from a Mac', function () {
  this.timeout(600_000)
  this.bail(true)
  const setting = laptopAndServer()
  const type = (commands: string): Promise<string> => setting.type(`{\n${commands}\n} < /dev/null`, this.timeout())
  let mac: Mac

  before(async () => {
    mac = new Mac()
    mac.install('ssh', 'exec /usr/bin/ssh "$@"')
    mac.installWithLinux('buildah')
    const busybox = join(dirname(await testImage('pause')), 'debian/busybox-static_*.deb')
    await type(`ssh ${server} sh << 'END'\n${offerPackage(busybox)}\nEND`)
    await type(`clone=$PWD
      printf '#!/bin/sh\\nexec ${mac.shell} %s/shoal "$@"\\n' "$clone" > /usr/local/bin/shoal
      chmod +x /usr/local/bin/shoal
      echo Finder > docs/.DS_Store`)
  })
  afterEach(() => deepEqual(mac.faults(), []))
  after(() => mac.remove())

  followRunningGuide(setting, `shoal add ${server}`)

  it('manages the cluster', async () => {
    match(await type('shoal status'), /^server /m)
    match(await type('shoal doctor --json'), /"findings"/)
    match(await type('shoal token create'), /shoal1\./)
    equal(await type('shoal volume list > /dev/null && shoal diff > /dev/null'), '')
  })

  it('upgrades the server', async () => {
    match(await type('echo changed >> "$clone/docs/README.md"; shoal upgrade'), /all machines run version/)
  })
})
