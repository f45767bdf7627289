// The daemon's end of the tunnel and nothing else, on a machine of large-tunnel.long.test.ts. It reads its part from
// the file that is its argument, and answers each line of its input with how its paths stand.
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { silentLogger } from '../../../node/base/logger.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { keepShells } from '../../../node/platform/processes.ts'
import { Tunnel } from '../../../node/tunnel/tunnel.ts'
import type { TunnelMember, TunnelSettings } from '../../../node/tunnel/types.ts'
import { seededRandom } from '../../../protocol/base/random.ts'

export interface Part {
  readonly settings: TunnelSettings
  readonly network: string
  readonly members: readonly TunnelMember[]
  readonly podCidrs: readonly (readonly [name: string, podCidr: string])[]
}

const { settings, network, members, podCidrs }: Part = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8'))
const complain = (text: string, fields?: object): void => console.error(text, fields)
keepShells()
const tunnel = new Tunnel(
  {
    clock: systemClock(),
    logger: { ...silentLogger, warn: complain, error: complain },
    random: seededRandom(process.pid),
    place: () => ({ networks: [network], declared: [] }),
    mtu: () => Promise.resolve(1_420),
    changed: () => undefined,
  },
  settings,
)
tunnel.members(members, true)
await tunnel.start()
await tunnel.carry(new Map(podCidrs))
for await (const _ of createInterface(process.stdin)) console.log(JSON.stringify(tunnel.view()))
process.exit()
