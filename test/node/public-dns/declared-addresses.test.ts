// Public addresses that are on no interface.
import { deepEqual, match } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { AddressLookups } from '../../../node/public-dns/declared-addresses.ts'
import { reservePort } from '../../support/network/ports.ts'

const declaring = (text: string, site = 'home'): Node => ({
  metadata: { annotations: { 'shoal.dev/public-address': text, 'shoal.dev/zone': site } },
})

describe('public DNS / declared addresses', () => {
  const lookups = new AddressLookups()
  const lookUp = (node: Node, ...others: readonly Node[]) =>
    lookups.refresh([node, ...others]).then(() => lookups.of(node))

  it('takes a list, and refuses a mistyped or loopback address', async () => {
    deepEqual(lookups.of(declaring('198.51.100.7, 2001:DB8:0::7')), { addresses: ['198.51.100.7', '2001:db8::7'] })
    for (const text of ['198.51.100', '127.0.0.1']) match((await lookUp(declaring(text)))?.failure ?? '', /invalid/)
  })

  it('follows what a URL returns, if all nodes would get the same', async () => {
    const bodies = ['203.0.113.1\n', '203.0.113.2', '<html>']
    await using server = createServer((_request, response) => response.end(bodies.shift()))
    const port = await reservePort()
    await once(server.listen(port, '127.0.0.1'), 'listening')
    const node = declaring(`http://127.0.0.1:${port}/`)
    deepEqual(await lookUp(node), { addresses: ['203.0.113.1'] })
    deepEqual(await lookUp(node), { addresses: ['203.0.113.2'] })
    match((await lookUp(node))?.failure ?? '', /no usable address/)
    match((await lookUp(node, declaring('none', 'office')))?.failure ?? '', /one site/)
  })
})
