// The rows about `x-shoal.allow`, and the address that a service at home sees of a client of the server.
import { equal, match } from 'node:assert/strict'
import { plainAddress } from '../../../node/objects/address-ranges.ts'
import type { Node, Service } from '../../../node/objects/generated/core-v1.ts'
import { lanOf } from '../../../node/objects/services/allowed-clients.ts'
import type { Family } from '../../../node/objects/services/ip-families.ts'
import { eventually } from '../eventually.ts'
import type { Client, Part, World } from './world.ts'

/** Answers with the client's address. */
const script = `mkdir -p /tmp/cgi-bin
printf '#!/bin/sh\\necho; echo $$REMOTE_ADDR' > /tmp/cgi-bin/index.cgi
chmod +x /tmp/cgi-bin/index.cgi
exec httpd -f -h /tmp`

const ports = { open: 8090, site: 8091, office: 8092 }
type Name = keyof typeof ports

const hostOf = (name: Name): string => `${name}.media.test`

function deploy(world: World, limits: Partial<Record<Name, readonly string[]>>): Promise<string> {
  const placement = { constraints: [`node.hostname == ${world.box}`] }
  const base = (name: Name): object => ({
    image: 'busybox',
    command: ['sh', '-c', script],
    ports: [`${ports[name]}:80`],
    deploy: { placement },
  })
  const limited = (name: Name): object | undefined =>
    limits[name] && { ...base(name), 'x-shoal': { host: hostOf(name), allow: limits[name] } }
  return world.deploy('media', { services: { open: base('open'), site: limited('site'), office: limited('office') } })
}

/** See the head of this file. */
export function portsPart(world: World): Part {
  const entryOf = (client: Client, family: Family): string =>
    world.address(client === 'lan' ? world.box : world.server, family)

  /** Its port and its host must agree, and for a container its cluster IP too. */
  const reaches = (client: Client, name: Name) => async (family: Family) => {
    const entry = entryOf(client, family)
    const { spec } = await world.cluster.get<Service>('service', `${name}-published`, '--namespace=media')
    const clusterIp = spec?.clusterIPs?.[family === 'IPv4' ? 0 : 1] ?? ''
    const answers = await Promise.all([
      world.get(client, entry, ports[name]),
      world.get(client, entry, 80, { host: hostOf(name) }),
      ...(client === 'container' ? [world.get(client, clusterIp, ports[name])] : []),
    ])
    equal(new Set(answers.map((answer) => answer === undefined)).size, 1, `${client}: ${JSON.stringify(answers)}`)
    return answers[0] !== undefined
  }
  const rowOf = (name: Name): Part['rows'][string] => ({
    stranger: reaches('stranger', name),
    lan: reaches('lan', name),
    container: reaches('container', name),
  })

  return {
    prepare: async () => void (await deploy(world, {})),
    setUp: async () => {
      const knowsLan = async (): Promise<boolean> => lanOf(await world.cluster.get<Node>('node', world.box)).length > 1
      await eventually('both networks of the LAN in the Node', knowsLan, 60_000)
      const office = [world.source('office', 'IPv4'), world.source('office', 'IPv6')]
      const said = await deploy(world, { site: ['site'], office })
      match(said, /^warning: open: port 8090 is open to the Internet, through peer-1\./m)
      match(said, /^site: port 8091 is open to the LAN of peer-2 \(192.168.1.0\/24, .*\) only\.$/m)
      match(said, /^site: http:\/\/192.168.1.2:8091$/m)
      match(said, /^office.media.test is open to 192.0.2.2\/32, .* only\.$/m)
    },
    rows: {
      'Connect to a port or host with `allow: site`': rowOf('site'),
      'Connect to a port or host that `allow` limits to an office': rowOf('office'),
    },
    checks: {
      'the office reaches what allows it': async (family) => equal(await reaches('office', 'office')(family), true),
      'a service at home sees the address of its client': async (family) => {
        for (const client of ['stranger', 'lan'] as const) {
          const seen = (await world.get(client, entryOf(client, family), ports.open)) ?? ''
          equal(plainAddress(seen.replaceAll(/[[\]\s]/g, '')), world.source(client, family))
        }
      },
    },
  }
}
