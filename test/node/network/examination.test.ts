// What `shoal doctor` says of closed ports and firewalls.
import { deepEqual, equal } from 'node:assert/strict'
import { createServer } from 'node:net'
import { findings, isTaken, waysFrom } from '../../../node/network/examination.ts'
import { reservePort } from '../../support/network/ports.ts'

const node = (name: string, number: number, status = 'True'): Parameters<typeof waysFrom>[1][number] => ({
  metadata: { name },
  spec: { podCIDR: `10.244.${number}.0/24` },
  status: {
    addresses: [{ type: 'InternalIP', address: `192.0.2.${number}` }],
    conditions: [{ type: 'Ready', status }],
    daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } },
  },
})
const api = {
  metadata: { name: 'kubernetes' },
  addressType: 'IPv4',
  endpoints: [{ addresses: ['192.0.2.1', '192.0.2.2'] }],
  ports: [{ port: 6443 }],
}
const ways = waysFrom('ant', [node('ant', 1), node('bee', 2), node('cat', 3, 'Unknown')], [api])

describe('network / examination', () => {
  it('tries the kubelet, the API and the way of Pods to each other machine that should answer', () => {
    deepEqual(
      ways.map(({ node: name, address, port, through }) => `${name} ${through} ${address}:${port}`),
      ['bee kubelet 192.0.2.2:10250', 'bee api 192.0.2.2:6443', 'bee tunnel 10.244.2.1:10250'],
    )
  })

  it('says which port is closed and what is lost, and nothing of the tunnel where it could not be tried', () => {
    const texts = (through: readonly string[]): readonly string[] =>
      findings(
        'ant',
        ways.filter((way) => through.includes(way.through)),
        [],
        'UDP port 8472',
      ).map(({ text }) => text)
    deepEqual(texts(['tunnel']), [
      'packets for Pods of bee do not arrive: a firewall drops UDP port 8472, there or on the way. Open it in ' +
        'the firewalls between ant and bee, and check that path for packet loss.',
    ])
    deepEqual(texts(['kubelet', 'tunnel']), [
      'TCP port 10250 of bee (192.0.2.2) is closed: its logs, metrics, images and `exec` are unavailable. Open ' +
        'it in the firewalls between ant and bee, and check that path for packet loss.',
    ])
    deepEqual(
      findings('ant', [], [{ chain: 'inet firewalld filter_INPUT', reason: 'nft failed: not permitted' }], '').map(
        ({ code, cause }) => ({ code, cause }),
      ),
      [
        {
          code: 'firewall-blocks-pods',
          cause:
            'the firewall of ant drops packets of Pods (inet firewalld filter_INPUT), and it could not be opened: nft failed: not permitted',
        },
      ],
    )
  })

  it('names both ends of a connection that fails', () => {
    const named = ways.flatMap((way) => findings('ant', [way], [], '')).map(({ subjects }) => subjects)
    deepEqual(
      named.map((subjects) => subjects.map(({ name }) => name).join()),
      ['bee,ant', 'bee,ant', 'bee,ant'],
    )
  })

  it('a port is open when somebody takes a connection', async () => {
    const server = createServer()
    const port = await reservePort()
    await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve))
    equal(await isTaken({ address: '127.0.0.1', port }), true)
    await new Promise((resolve) => server.close(resolve))
    equal(await isTaken({ address: '127.0.0.1', port }), false)
  })
})
