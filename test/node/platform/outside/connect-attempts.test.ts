// A server whose IPv4 address answers late, and to whose IPv6 address there is no route.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

describe('platform / outside / connect attempts', () => {
  it("reaches a server that Node's default gives up on", () => {
    const outcomes = onOwnMachine(`
      import { once } from 'node:events'
      import { connect, createServer } from 'node:net'
      import { allowDistantServers } from '${sources}/platform/outside/connect-attempts.ts'
      await once(createServer().listen(80), 'listening')
      const addresses = [{ address: '127.0.0.1', family: 4 }, { address: '2001:db8::1', family: 6 }]
      const lookup = (name, options, found) => found(null, addresses)
      // The first SYN is lost, and the kernel repeats it after a second.
      const attempt = () => {
        sh('nft "flush ruleset; table ip far { chain in { type filter hook input priority 0; tcp flags == syn numgen inc mod 2 0 drop; }; }"')
        return once(connect({ host: 'far.test', port: 80, lookup }), 'connect').then(() => 'connected', ({ code }) => code)
      }
      const before = await attempt()
      allowDistantServers()
      answer([before, await attempt()])`)
    deepEqual(outcomes, ['ETIMEDOUT', 'connected'])
  }).timeout(60_000)
})
