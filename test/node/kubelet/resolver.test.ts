// Name servers of machines as people have them: plain, with a resolver of their own, with nothing.
import { deepEqual } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { readResolver } from '../../../node/kubelet/resolver.ts'

describe('kubelet / resolver', () => {
  let root: string
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'shoal-resolver-'))
  })
  afterEach(() => rmSync(root, { recursive: true, force: true }))
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  const read = (inHostNetwork = false): ReturnType<typeof readResolver> =>
    readResolver({ inHostNetwork, otherwise: ['10.96.0.10'], root })

  it('hands out the servers behind systemd-resolved, and its own address only where that can be reached', async () => {
    write('/etc/resolv.conf', 'nameserver 127.0.0.53\noptions edns0 trust-ad\nsearch .\n')
    write('/run/systemd/resolve/resolv.conf', 'nameserver 192.168.1.1\nnameserver fe80::1%2\nsearch lan\n')
    deepEqual(await read(), { servers: ['192.168.1.1'], searches: ['lan'], options: [] })
    deepEqual(await read(true), { servers: ['127.0.0.53'], searches: [], options: ['edns0', 'trust-ad'] })
  })
  it('reads anew for each Pod', async () => {
    write('/etc/resolv.conf', 'nameserver 1.1.1.1\n')
    const before = await read()
    write('/etc/resolv.conf', 'nameserver ::1\nnameserver 9.9.9.9\n')
    deepEqual([before.servers, (await read()).servers], [['1.1.1.1'], ['9.9.9.9']])
  })
  it("has the cluster's DNS ask where only this machine can", async () => {
    write('/etc/resolv.conf', 'search lan\nnameserver 127.0.0.1\n')
    deepEqual(await read(), { servers: ['10.96.0.10'], searches: ['lan'], options: [] })
    rmSync(join(root, 'etc'), { recursive: true })
    deepEqual((await read()).servers, ['10.96.0.10'])
  })
})
