// What the tunnel keeps on disk: the last path to each machine, and which Pod range is whose. With it a daemon that
// starts leaves the running device as it is, and one that starts after a power cut knows where to dial. All of it is a
// hint: what is broken counts as absent.
import { readFileSync } from 'node:fs'
import { isHost } from '../../protocol/paths/endpoints.ts'
import { type KeptPath, type MachineId, noRelay, type Target } from '../../protocol/paths/types.ts'
import { fieldOf } from '../base/control.ts'
import { expecting } from '../platform/failures.ts'
import { writeFileAtomicSync } from '../platform/files/atomic-write.ts'

export interface Kept {
  /** By WireGuard's key. */
  readonly paths: ReadonlyMap<string, KeptPath>
  /** By the name of the machine. */
  readonly podCidrs: ReadonlyMap<string, string>
  /** Another machine was found to live with this one's key. */
  readonly isCopy: boolean
  /** In a large cluster. */
  readonly hub?: MachineId | undefined
}

/** Room for thousands of machines. */
const keptMostChars = 4_000_000

const entriesOf = (value: unknown): readonly (readonly [string, unknown])[] =>
  typeof value === 'object' && value !== null ? Object.entries(value) : []

function readTarget(value: unknown): Target | undefined {
  const [host, port, transport] = ['host', 'port', 'transport'].map((field) => fieldOf(value, field))
  const isPort = typeof port === 'number' && Number.isInteger(port) && port > 0 && port < 65_536
  if (typeof host !== 'string' || !isHost(host) || !isPort) return undefined
  return transport === 'udp' || transport === 'tcp' ? { host, port, transport } : undefined
}

const isId = (value: unknown): value is MachineId =>
  typeof value === 'number' && Number.isSafeInteger(value) && value > 0

function readPath(value: unknown): KeptPath {
  const relay = fieldOf(value, 'relay')
  return { relay: isId(relay) ? relay : noRelay, target: readTarget(fieldOf(value, 'target')) }
}

function parsed(text: string): unknown {
  try {
    return text.length > keptMostChars ? undefined : JSON.parse(text)
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** What a text says; nothing if it is broken. */
export function parseKept(text: string): Kept {
  const value = parsed(text)
  const hub = fieldOf(value, 'hub')
  return {
    paths: new Map(entriesOf(fieldOf(value, 'paths')).map(([key, path]) => [key, readPath(path)])),
    podCidrs: new Map(
      entriesOf(fieldOf(value, 'podCidrs')).flatMap(([name, cidr]) => (typeof cidr === 'string' ? [[name, cidr]] : [])),
    ),
    isCopy: fieldOf(value, 'isCopy') === true,
    ...(isId(hub) ? { hub } : {}),
  }
}

/** The inverse of `parseKept`. */
export const keptText = ({ paths, podCidrs, isCopy, hub }: Kept): string =>
  `${JSON.stringify({ paths: Object.fromEntries(paths), podCidrs: Object.fromEntries(podCidrs), isCopy, hub })}\n`

/** Nothing if there is no file. */
export function readKept(file: string): Kept {
  try {
    return parseKept(readFileSync(file, 'utf8'))
  } catch (error) {
    return expecting(['ENOENT'], parseKept(''))(error)
  }
}

/** Whole or not at all. */
export function writeKept(file: string, text: string): void {
  writeFileAtomicSync(file, text, { mode: 0o600, flush: true, temporary: `${file}.part` })
}
