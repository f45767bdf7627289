// Puts the links of running Pods back on the bridge. They lose it if another program deletes the bridge or configures
// them, and the CNI plugin attaches a link only once.
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ifMissing } from '../../platform/failures.ts'
import { batch, listed } from '../iproute.ts'
import { cachedResults } from './cni-repair.ts'
import { bridgeName, networkName } from './cni.ts'

interface PrintedLink {
  readonly ifname: string
  readonly master?: string
  readonly flags: readonly string[]
}

/** The links of Pods that are down or on no bridge. The runtime's cached results tell them from those of others. */
export async function detachedPorts(): Promise<readonly string[]> {
  const links = await listed<PrintedLink>('ip', 'link', 'show', 'type', 'veth')
  const loose = links
    .filter(({ master, flags }) => master === undefined || !flags.includes('UP'))
    .map(({ ifname }) => ifname)
    .filter((name) => /^veth[\da-f]{8}$/.test(name))
  if (loose.length === 0) return []
  const files = (await readdir(cachedResults).catch(ifMissing([]))).filter((name) => name.startsWith(`${networkName}-`))
  const results = await Promise.all(
    files.map((name) => readFile(join(cachedResults, name), 'utf8').catch(ifMissing(''))),
  )
  return loose.filter((name) => results.some((result) => result.includes(`"${name}"`)))
}

/** Attaches those links as the plugin does. */
export async function attachPorts(): Promise<void> {
  const commands = (name: string): readonly string[] => [
    `link set ${name} master ${bridgeName} up`,
    `link set ${name} type bridge_slave hairpin on`,
  ]
  await batch('ip', (await detachedPorts()).flatMap(commands))
}
