// The ports at which programs of this machine listen, by the kernel's tables of sockets.
// Source: kernel documentation, "The proc/net/tcp and proc/net/tcp6 variables".
import { readdir, readFile, readlink } from 'node:fs/promises'
import { expecting, ifMissing } from '../failures.ts'

/** The kernel's number for the state of a socket that waits for anybody. */
const waiting = { tcp: '0A', udp: '07' } as const

/** A socket that waits for anybody. */
export interface ListeningSocket {
  /** As `8080/tcp`. */
  readonly port: string
  /** Empty for `::`, which usually takes both families. Other IPv6 addresses are written in full. */
  readonly address: string
  readonly inode: string
}

/** The kernel prints words of 32 bits, which are little-endian on all supported machines. */
function addressIn(hex: string): string {
  const bytes = Buffer.from(hex, 'hex').swap32()
  if (bytes.length === 4) return bytes.join('.')
  return bytes.every((byte) => byte === 0) ? '' : bytes.toString('hex').replaceAll(/.{4}(?!$)/g, '$&:')
}

function socketsIn(table: string, protocol: keyof typeof waiting): readonly ListeningSocket[] {
  return [...table.matchAll(/^ *\d+: (\w+):(\w+) \S+ (\w+) (.*)/gm)]
    .filter(([, , , state]) => state === waiting[protocol])
    .map(([, address = '', port = '', , rest = '']) => ({
      port: `${Number.parseInt(port, 16)}/${protocol}`,
      address: addressIn(address),
      inode: rest.split(/ +/)[5] ?? '',
    }))
}

/** The listening ports in a table, each as `8080/tcp`. */
export function listeningIn(table: string, protocol: keyof typeof waiting): readonly string[] {
  return socketsIn(table, protocol).map(({ port }) => port)
}

async function readTables<T>(
  parse: (table: string, protocol: keyof typeof waiting) => readonly T[],
  folder = '/proc/net',
): Promise<T[]> {
  // Without IPv6 its tables are missing.
  const read = async (protocol: keyof typeof waiting, suffix: string): Promise<readonly T[]> =>
    parse(await readFile(`${folder}/${protocol}${suffix}`, 'latin1').catch(ifMissing('')), protocol)
  const found = await Promise.all([read('tcp', ''), read('tcp', '6'), read('udp', ''), read('udp', '6')])
  return found.flat()
}

/** Those of this machine, at any of its addresses. */
export const listeningPorts = async (): Promise<ReadonlySet<string>> => new Set(await readTables(listeningIn))

/** The sockets in the network namespace of a process. */
export const socketsOf = (pid: number | 'self'): Promise<readonly ListeningSocket[]> =>
  readTables(socketsIn, `/proc/${pid}/net`)

/** The sockets at these ports, each with whether the process `pid` has it open. This costs more. */
export async function socketsAt(
  ports: ReadonlySet<string>,
  pid: number | undefined,
): Promise<readonly (ListeningSocket & { readonly isOfProcess: boolean })[]> {
  const sockets = (await readTables(socketsIn)).filter(({ port }) => ports.has(port))
  // A process that is ending denies access.
  const ended = ['ENOENT', 'ESRCH', 'EACCES']
  const folder = `/proc/${pid}/fd`
  const names = pid === undefined ? [] : await readdir(folder).catch(expecting(ended, []))
  const open = await Promise.all(names.map((name) => readlink(`${folder}/${name}`).catch(expecting(ended, ''))))
  return sockets.map((socket) => ({ ...socket, isOfProcess: open.includes(`socket:[${socket.inode}]`) }))
}
