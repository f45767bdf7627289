// A daemon that cannot start ends and says why, and a failed init leaves nothing behind. All that a daemon does once it
// runs is held by the clusters of test/e2e.
import { deepEqual, match } from 'node:assert/strict'
import { noAddress } from '../../node/network/address/errors.ts'
import { onOwnMachine, sources } from '../support/network/own-machine.ts'

/** `shoal` runs a command to its end; `startDaemon` resolves once a fresh daemon waits. */
const commands = `
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
const words = (args) => ['--disable-warning=ExperimentalWarning', '${sources}/main.ts', ...args, '--data-dir=/run/data']
const shoal = (...args) => {
  const { status, stderr } = spawnSync(process.execPath, words(args), { encoding: 'utf8' })
  return status + ' ' + stderr.slice(stderr.indexOf('shoal: '))
}
const startDaemon = async () => {
  const daemon = spawn(process.execPath, words(['daemon']), { stdio: 'ignore' })
  await until(() => existsSync('/run/data/shoal.sock'))
  return { ended: once(daemon, 'exit') }
}
`

describe('daemon', function () {
  this.timeout(60_000)

  it('shoal init on a machine without an address ends', () => {
    match(String(onOwnMachine(`${commands} answer(shoal('init'))`)), new RegExp(`^1 .*${noAddress.spec.code}`, 's'))
  })

  it('waits without an address, and undoes an init that fails because another program has the port of the API', () => {
    const outcome = onOwnMachine(`${commands}
      const { ended } = await startDaemon()
      const withoutAddress = shoal('init')
      sh('ip link add lan up type veth peer name switch; ip link set switch up; ip addr add 192.0.2.1/24 dev lan')
      await once(createServer().listen(6443, '0.0.0.0'), 'listening')
      const withoutPort = shoal('init')
      await ended
      answer({
        causes: [withoutAddress.includes('${noAddress.spec.code}'), withoutPort.includes('6443')],
        left: sh('ls /run/data; ip -brief link; ip route').match(/cluster.json|peer.key|state|shoal.wg|unreachable/g),
      })`)
    deepEqual(outcome, { causes: [true, true], left: null })
  })
})
