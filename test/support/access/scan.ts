// Compares the open ports that `shoal doctor` lists for the server with a stranger's scan.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { join } from 'node:path'
import type { DoctorReport } from '../../../node/base/control.ts'
import type { OpenPort } from '../../../node/base/findings/exposure.ts'
import type { Family } from '../../../node/objects/services/ip-families.ts'
import type { World } from './world.ts'

/** A dropped datagram is as silent as a delivered one, so the server notes those that have passed all filters. */
const witness = `table inet scan {
  set delivered { type inet_service; flags dynamic; size 65536; }
  chain note { iifname eth0 meta l4proto udp add @delivered { udp dport }; }
  chain input { type filter hook input priority 1000; jump note; }
  chain forward { type filter hook forward priority 1000; jump note; }
}`

/** What `shoal doctor` lists for a node. */
export async function listedPorts(world: World, node: string, family: Family): Promise<readonly OpenPort[]> {
  const { exposure, findings }: DoctorReport = JSON.parse((await world.shoal(['doctor', '--json'])).stdout)
  deepEqual(
    findings.filter(({ level }) => level === 'broken'),
    [],
  )
  const own = exposure?.find((one) => one.node === node)
  ok(own !== undefined && 'ports' in own, JSON.stringify(exposure))
  return own.ports.filter((port) => port.family === family)
}

async function scannedPorts(world: World, family: Family): Promise<readonly string[]> {
  const onServer = (...command: string[]): Promise<string> => world.cluster.inside(world.server, ...command)
  await onServer('sh', '-ec', 'cd /proc/sys/net; echo 0 > ipv4/icmp_ratemask; echo > ipv6/icmp/ratemask')
  await onServer('nft', witness)
  const ends = [world.source('stranger', family), world.address(world.server, family)]
  const scan = await world.run('stranger', process.execPath, join(import.meta.dirname, 'scan-main.ts'), ...ends)
  equal(scan.status, 0, scan.stderr)
  const delivered = new Set((await onServer('nft', 'list set inet scan delivered')).match(/\d+/g))
  await onServer('nft', 'delete table inet scan')
  return scan.stdout.split('\n').filter((port) => port.endsWith('/tcp') || delivered.has(port.replace('/udp', '')))
}

/** Fails unless the scan finds exactly the ports that are listed as open to the whole Internet. */
export async function compareWithScan(world: World, family: Family): Promise<void> {
  const listed = await listedPorts(world, world.server, family)
  const open = listed.filter(({ network, only }) => network === 'Internet' && only.length === 0)
  deepEqual(new Set(await scannedPorts(world, family)), new Set(open.map(({ port }) => port)))
}
