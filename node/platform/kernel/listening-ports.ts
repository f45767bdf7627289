// The ports at which programs of this machine listen, by the kernel's tables of sockets.
// Source: kernel documentation, "The proc/net/tcp and proc/net/tcp6 variables".
import { readFile } from 'node:fs/promises'
import { ifMissing } from '../failures.ts'

/** The kernel's number for the state of a socket that waits for anybody. */
const waiting = { tcp: '0A', udp: '07' } as const

/** The listening ports in a table, each as `8080/tcp`. */
export function listeningIn(table: string, protocol: keyof typeof waiting): readonly string[] {
  const sockets = [...table.matchAll(/^ *\d+: \w+:(\w+) \S+ (\w+) /gm)]
  return sockets
    .filter(([, , state]) => state === waiting[protocol])
    .map(([, port = '']) => `${Number.parseInt(port, 16)}/${protocol}`)
}

/** Those of this machine, at any of its addresses. */
export async function listeningPorts(): Promise<ReadonlySet<string>> {
  // Without IPv6 its tables are missing.
  const read = async (protocol: keyof typeof waiting, suffix: string): Promise<readonly string[]> =>
    listeningIn(await readFile(`/proc/net/${protocol}${suffix}`, 'latin1').catch(ifMissing('')), protocol)
  const found = await Promise.all([read('tcp', ''), read('tcp', '6'), read('udp', ''), read('udp', '6')])
  return new Set(found.flat())
}
