// `shoal add` as a newcomer first types it, against Debian's sshd and sudo: two machines of one image become a cluster
// that kubectl on the laptop reaches. What can go wrong is in cases.test.ts.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { SshMachines, sudoPassword } from '../../support/clusters/ssh-machines.ts'

describe('e2e / adding / sample', function () {
  this.timeout(600_000)
  const lab = new SshMachines()
  before(() => lab.start())
  after(() => lab.end())

  it('makes a cluster of two machines with one host name, with no secret in any command line', async () => {
    const [first, second] = await Promise.all([lab.machine('debian'), lab.machine('debian')])
    const seen = new Set<string>()
    const watching = setInterval(() => {
      for (const line of lab.commandLines()) seen.add(line)
    }, 200)
    const adding = lab.addOnTerminal([sudoPassword], `root@${first.address}`, `asked@${second.address}`)
    const { status, stdout } = await adding.finally(() => clearInterval(watching))
    equal(status, 0, stdout)
    match(stdout, /has made a new cluster, as debian\r\n[^]*has joined as debian-2\r\n[^]*is the current context/)
    match(stdout, /Pod network of debian/)
    deepEqual(await lab.nodes(2), ['debian', 'debian-2'])
    const secret = /shoal1\.|\$ecret/
    ok(
      [...seen].some((line) => line.includes('main.ts join -')),
      'the command that got the invitation was seen',
    )
    deepEqual(
      [...seen].filter((line) => secret.test(line)),
      [],
    )
    doesNotMatch(stdout, secret)
  })
})
