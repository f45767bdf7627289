// What machines say to each other about their paths, as datagrams inside the tunnel, and its codec. WireGuard has
// proved over which link a datagram came; what it says is still checked and bounded field by field, for a guest may
// have sent it.
import { MessageError } from '../message/errors.ts'
import { count, flag, list, listOf, text, word } from '../message/fields.ts'
import { pack, unpack } from '../message/pack.ts'
import { isHost } from './endpoints.ts'
import { endpointsMost, hostMostChars, messageMostBytes } from './limits.ts'
import type { Advert, Endpoint, MachineId } from './types.ts'

/**
 * `probe` asks for an `answer`. `punch` asks the other to open its NAT, and `punched` says that it has. `turn` says
 * that the sender has tried all endpoints of the other, which may now try the sender's. `copy` says that the run in
 * `echoMs` has the key of a machine that lives elsewhere.
 */
const kinds = ['probe', 'answer', 'punch', 'punched', 'turn', 'copy'] as const

/** Every message says how its sender stands, so that a lost one needs no repetition of its own. */
export interface PathMessage {
  readonly kind: (typeof kinds)[number]
  readonly from: MachineId
  readonly to: MachineId
  /** Set by a relay if one of its two links runs over TCP. */
  readonly isOverTcp: boolean
  /** Another number after each start of the sender's daemon. */
  readonly run: number
  /** The sender's clock, in whole milliseconds. */
  readonly sentMs: number
  /** In an answer: `sentMs` of the probe. */
  readonly echoMs: number
  /** The size to which a probe is padded, and in its answer the same; 0 for a small one. */
  readonly size: number
  /** The relay by which the sender reaches the other. */
  readonly relay: MachineId
  /** The number of the sender's advert, and of the other's that it has. */
  readonly advertSerial: number
  readonly knownSerial: number
  /** While the other does not have it. */
  readonly advert: Advert | undefined
  /** From where the other's packets come to the sender; only over their link. */
  readonly reflexive: Endpoint | undefined
  /** Only in a large cluster. Who says nothing of this needs the path, as all earlier versions do. */
  readonly sparse?: {
    /** The sender would let the path end. */
    readonly isIdle: boolean
    /** From a hub: a machine that may share the receiver's LAN; 0 for none. */
    readonly neighbour: MachineId
  }
}

/** IPv4 and UDP. */
const headerBytes = 28
/** What stands before the bytes of the padding: msgpack's `bin 16`. */
const paddingHeadBytes = 3

const endpointFields = ({ host, port }: Endpoint): readonly unknown[] => [host, port]

/** The datagram. A probe with a size makes an IP packet of exactly that size. */
export function encodePathMessage(message: PathMessage): Uint8Array {
  const {
    kind,
    from,
    to,
    isOverTcp,
    run,
    sentMs,
    echoMs,
    size,
    relay,
    advertSerial,
    knownSerial,
    advert,
    reflexive,
    sparse,
  } = message
  const fields = [
    kinds.indexOf(kind),
    from,
    to,
    isOverTcp,
    run,
    sentMs,
    echoMs,
    size,
    relay,
    advertSerial,
    knownSerial,
    advert === undefined
      ? null
      : [advert.local, advert.declared, advert.reflexive].map((some) => some.map(endpointFields)),
    reflexive === undefined ? null : endpointFields(reflexive),
    ...(sparse === undefined ? [] : [sparse.isIdle, sparse.neighbour]),
  ]
  const plain = pack(fields)
  if (kind !== 'probe' || size === 0) return plain
  const paddingBytes = size - headerBytes - plain.length - paddingHeadBytes
  return pack([...fields, new Uint8Array(Math.max(0, paddingBytes))])
}

/** Throws a MessageError. */
export function decodePathMessage(bytes: Uint8Array): PathMessage {
  if (bytes.length > messageMostBytes)
    throw new MessageError('tooLarge', `${bytes.length} bytes of at most ${messageMostBytes}`)
  const fields = list(unpack(bytes), 'message', 13)
  return {
    kind: word(fields[0], 'kind', kinds),
    from: count(fields[1], 'from'),
    to: count(fields[2], 'to'),
    isOverTcp: flag(fields[3], 'transport'),
    run: count(fields[4], 'run'),
    sentMs: count(fields[5], 'time'),
    echoMs: count(fields[6], 'echo'),
    size: count(fields[7], 'size'),
    relay: count(fields[8], 'relay'),
    advertSerial: count(fields[9], 'serial'),
    knownSerial: count(fields[10], 'serial'),
    advert: fields[11] === null ? undefined : readAdvert(fields[11]),
    reflexive: fields[12] === null ? undefined : readEndpoint(fields[12]),
    // Else the padding stands there, or nothing.
    ...(typeof fields[13] === 'boolean'
      ? { sparse: { isIdle: fields[13], neighbour: count(fields[14], 'neighbour') } }
      : {}),
  }
}

function readAdvert(value: unknown): Advert {
  const sorts = list(value, 'advert', 3)
  const read = (at: number): readonly Endpoint[] => listOf(sorts[at], 'endpoints', endpointsMost, readEndpoint)
  return { local: read(0), declared: read(1), reflexive: read(2) }
}

function readEndpoint(value: unknown): Endpoint {
  const fields = list(value, 'endpoint', 2)
  const host = text(fields[0], 'host', hostMostChars)
  const port = count(fields[1], 'port')
  if (!isHost(host) || port < 1 || port > 65_535) throw new MessageError('malformed', 'endpoint')
  return { host, port }
}
