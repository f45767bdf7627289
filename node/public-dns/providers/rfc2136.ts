// A zone on a name server that takes dynamic updates (RFC 2136). All messages are signed and sent over TCP. It needs no
// zone transfer.
import { randomInt } from 'node:crypto'
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import dnsPacket, { type Answer } from 'dns-packet'
import { assert, required } from '../../../protocol/base/assert.ts'
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { type ProviderFault, providerFailed } from '../errors.ts'
import { requestTimeoutMs } from '../limits.ts'
import { type DnsSettings, endpointIn, tsigKeyIn } from '../model/settings.ts'
import type { Change, DnsRecord, Zone, ZoneRecord } from '../types.ts'
import { CheckedWrites, isSameSet, type ZoneWriter } from './read-back.ts'
import { canonicalAddress, canonicalName } from './spelling.ts'
import { anyCode, headerBytes, sign, signatureFault, uint16, wireName } from './tsig.ts'

const updateOpcode = 5 << 11
const soaType = 6
const classes = { in: 1, none: 254 }
const rcodes = 'NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED YXDOMAIN YXRRSET NXRRSET NOTAUTH NOTZONE'.split(' ')
/** So many names are read at a time. BIND's backlog of TCP connections is 10. */
const parallelReads = 8

const rcodeOf = (response: Buffer): string => rcodes[response.readUInt8(3) & 0xf] ?? 'an unknown error'

function faultOf(rcode: string): ProviderFault {
  if (rcode === 'REFUSED')
    return { reason: 'CredentialsRefused', detail: 'REFUSED, the key has no access to this name' }
  const detail = rcode === 'NOTAUTH' ? 'NOTAUTH, the server does not have this zone' : rcode
  return { reason: 'ProviderFailed', detail }
}

function recordOf(answer: Answer): DnsRecord | undefined {
  if (answer.type === 'OPT') return undefined
  const { type } = answer
  const common = { name: canonicalName(answer.name), ttlSeconds: answer.ttl }
  if (type === 'A' || type === 'AAAA') return { ...common, type, value: canonicalAddress(answer.data) }
  if (type === 'CNAME') return { ...common, type, value: canonicalName(answer.data) }
  if (type === 'MX') return { ...common, type, value: canonicalName(answer.data.exchange) }
  return type === 'TXT' ? { ...common, type, value: [answer.data].flat().join('') } : undefined
}

/** A record of the update section (2.5.1, 2.5.4). */
function encodeChange({ action, record }: Change, listed: readonly ZoneRecord[], ttlSeconds: number): Buffer {
  const { name, type, value } = record
  assert(type !== 'MX', 'MX records are only read')
  // The TTL applies to the whole set, and the other TXT values may be the owner's.
  const keptTtl = type === 'TXT' ? listed.find((one) => isSameSet(one, record))?.ttlSeconds : undefined
  const answer: Answer = { name, type, data: value, ttl: action === 'add' ? (keptTtl ?? ttlSeconds) : 0 }
  const bytes = dnsPacket.encode({ answers: [answer] }).subarray(headerBytes)
  // dns-packet does not know the class NONE.
  if (action === 'delete') bytes.writeUInt16BE(classes.none, wireName(name).length + 2)
  return bytes
}

async function exchange(server: string, message: Buffer, signal: AbortSignal): Promise<Buffer> {
  const socket = connect({ ...required(endpointIn(server), 'a name server'), signal })
  socket.write(Buffer.concat([uint16(message.length), message]))
  let received = Buffer.alloc(0)
  for await (const chunk of socket) {
    received = Buffer.concat([received, chunk])
    if (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) return received.subarray(2)
  }
  throw providerFailed.make({ reason: 'ProviderUnreachable', detail: `${server} closed the connection` })
}

function typesAt(name: string, zone: string): readonly DnsRecord['type'][] {
  if (name === zone) return ['A', 'AAAA', 'MX', 'TXT']
  return name.startsWith('_') ? ['TXT'] : ['A', 'AAAA', 'MX']
}

/** An update is atomic and affects only its own names, so only those are read back. */
function zoneWith(
  readName: (name: string) => Promise<readonly DnsRecord[]>,
  write: ZoneWriter['write'],
  signal: AbortSignal,
): Zone {
  async function read(names: readonly string[]): Promise<readonly DnsRecord[]> {
    const records: DnsRecord[] = []
    for (let at = 0; at < names.length; at += parallelReads) {
      const found = await Promise.all(names.slice(at, at + parallelReads).map(readName))
      records.push(...found.flat())
    }
    return records
  }

  const pause = (ms: number): Promise<void> => delay(ms, undefined, { signal })
  return {
    read,
    apply: async (updates) => {
      const faults: (ProviderFault | undefined)[] = []
      for (const changes of updates) {
        const list = () => read([...new Set(changes.map(({ record }) => record.name))])
        faults.push(await new CheckedWrites({ list, write, pause }, updates.flat()).write(changes))
      }
      return faults
    },
  }
}

/** Opens a zone with settings that have no mistake. */
export function rfc2136Zone(zone: string, settings: DnsSettings, clock: Clock, signal: AbortSignal): Zone {
  const key = required(tsigKeyIn(settings.token), 'a TSIG key')

  async function send(message: Buffer): Promise<Buffer> {
    const { signed, mac } = sign(message, key, clock.wallMs())
    const timeout = AbortSignal.timeout(requestTimeoutMs)
    try {
      const response = await exchange(settings.nameServer, signed, AbortSignal.any([signal, timeout]))
      const detail = signatureFault(response, mac, key)
      if (detail !== undefined) throw providerFailed.make({ reason: 'CredentialsRefused', detail })
      return response
    } catch (error) {
      signal.throwIfAborted()
      if (providerFailed.is(error)) throw error
      const detail = timeout.aborted ? `${settings.nameServer} does not respond` : messageOf(error)
      throw providerFailed.make({ reason: 'ProviderUnreachable', detail }, error)
    }
  }

  async function update(prerequisites: readonly Buffer[], changes: readonly Buffer[]): Promise<string> {
    const header = uint16(randomInt(1 << 16), updateOpcode, 1, prerequisites.length, changes.length, 0)
    const zoneSection = [wireName(zone), uint16(soaType, classes.in)]
    return rcodeOf(await send(Buffer.concat([header, ...zoneSection, ...prerequisites, ...changes])))
  }

  /** A query cannot tell a name's own records from those of a wildcard, but a prerequisite can (2.4.4). */
  async function isInUse(name: string): Promise<boolean> {
    const rcode = await update([Buffer.concat([wireName(name), uint16(anyCode, anyCode, 0, 0, 0)])], [])
    if (rcode !== 'NOERROR' && rcode !== 'NXDOMAIN') throw providerFailed.make(faultOf(rcode))
    return rcode === 'NOERROR'
  }

  async function query(name: string, type: DnsRecord['type']): Promise<readonly DnsRecord[]> {
    const response = await send(dnsPacket.encode({ id: randomInt(1 << 16), questions: [{ name, type }] }))
    const rcode = rcodeOf(response)
    // Only the response to an update tells a missing zone from missing rights.
    if (rcode === 'REFUSED') await isInUse(name)
    if (rcode !== 'NOERROR' && rcode !== 'NXDOMAIN') throw providerFailed.make(faultOf(rcode))
    const { answers = [] } = dnsPacket.decode(response)
    return answers.flatMap((answer) => recordOf(answer) ?? []).filter((record) => record.name === name)
  }

  async function readName(name: string): Promise<readonly DnsRecord[]> {
    const records: DnsRecord[] = []
    for (const type of typesAt(name, zone)) {
      records.push(...(await query(name, type)))
      // An alias is the response to every type.
      if (records[0]?.type === 'CNAME') break
    }
    return records.length > 0 && (await isInUse(name)) ? records : []
  }

  const write: ZoneWriter['write'] = async (changes, listed) => {
    const encoded = changes.map((change) => encodeChange(change, listed, settings.ttlSeconds))
    const rcode = await update([], encoded)
    return rcode === 'NOERROR' ? undefined : faultOf(rcode)
  }

  return zoneWith(readName, write, signal)
}
