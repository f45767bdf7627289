// Encodes a table of nftables that belongs to a socket, with its rules, as netlink messages. Pure.
// The numbers are those of linux/netfilter/nf_tables.h. Headers are little-endian, as all supported machines are.

/** What a condition reads from a packet. */
export type Field =
  | { readonly kind: 'meta' | 'ct'; readonly key: number }
  | { readonly kind: 'payload'; readonly header: keyof typeof payloadBases; readonly offset: number }

/** Holds if the field, with only the bits of the mask, has the value. */
export interface Condition {
  readonly field: Field
  readonly value: Buffer
  readonly mask?: Buffer
}

/** It acts if all conditions hold. A port is the new destination of the connection. */
export interface Rule {
  readonly conditions: readonly Condition[]
  readonly action: keyof typeof verdicts | { readonly port: Buffer }
}

/** A base chain that accepts by default. */
export interface Chain {
  readonly name: string
  readonly type: 'filter' | 'nat'
  readonly hook: keyof typeof hooks
  readonly priority: number
  readonly rules: readonly Rule[]
}

/** A table that only its socket can change or delete. */
export interface OwnedTable {
  readonly family: keyof typeof families
  readonly name: string
  readonly chains: readonly Chain[]
}

const families = { ip: 2, bridge: 7, ip6: 10 } as const
const hooks = { prerouting: 0, forward: 2 } as const
const subsystem = 10
const types = { begin: 16, end: 17, table: subsystem << 8, chain: (subsystem << 8) + 3, rule: (subsystem << 8) + 6 }
const flags = { request: 0x1, createAndAppend: 0xc_01, owner: 0x2, nested: 0x80_00 }
const registers = { verdict: 0, first: 1 }
const payloadBases = { network: 1, transport: 2 } as const
const verdicts = { drop: 0, accept: 1 } as const
const equal = 0
const destinationNat = 1

function attribute(type: number, payload: Buffer): Buffer {
  const header = Buffer.alloc(4)
  header.writeUInt16LE(header.length + payload.length)
  header.writeUInt16LE(type, 2)
  const padding = Buffer.alloc(-payload.length & 3)
  return Buffer.concat([header, payload, padding])
}

function integer(type: number, value: number): Buffer {
  const payload = Buffer.alloc(4)
  payload.writeInt32BE(value)
  return attribute(type, payload)
}

const text = (type: number, value: string): Buffer => attribute(type, Buffer.from(`${value}\0`))
const nested = (type: number, ...parts: Buffer[]): Buffer => attribute(type | flags.nested, Buffer.concat(parts))
const data = (type: number, value: Buffer): Buffer => nested(type, attribute(1, value))
const expression = (name: string, ...parts: Buffer[]): Buffer => nested(1, text(1, name), nested(2, ...parts))

function load(field: Field, length: number): Buffer {
  const target = integer(1, registers.first)
  if (field.kind !== 'payload') return expression(field.kind, target, integer(2, field.key))
  const place = [integer(2, payloadBases[field.header]), integer(3, field.offset), integer(4, length)]
  return expression('payload', target, ...place)
}

function masking(mask: Buffer): Buffer {
  const inPlace = [integer(1, registers.first), integer(2, registers.first)]
  const noFlips = data(5, Buffer.alloc(mask.length))
  return expression('bitwise', ...inPlace, integer(3, mask.length), data(4, mask), noFlips)
}

function expressionsOf({ field, value, mask }: Condition): readonly Buffer[] {
  const comparison = expression('cmp', integer(1, registers.first), integer(2, equal), data(3, value))
  return [load(field, value.length), ...(mask === undefined ? [] : [masking(mask)]), comparison]
}

function actionOf({ action }: Rule, family: number): readonly Buffer[] {
  if (typeof action === 'string') {
    const verdict = nested(2, integer(1, verdicts[action]))
    return [expression('immediate', integer(1, registers.verdict), nested(2, verdict))]
  }
  return [
    expression('immediate', integer(1, registers.first), data(2, action.port)),
    expression('nat', integer(1, destinationNat), integer(2, family), integer(5, registers.first)),
  ]
}

function message(type: number, family: number, ...attributes: Buffer[]): Buffer {
  const isDelimiter = type === types.begin || type === types.end
  const whole = Buffer.concat([Buffer.alloc(20), ...attributes])
  whole.writeUInt32LE(whole.length)
  whole.writeUInt16LE(type, 4)
  whole.writeUInt16LE(isDelimiter ? flags.request : flags.createAndAppend, 6)
  whole.writeUInt8(family, 16)
  whole.writeUInt16BE(subsystem, 18)
  return whole
}

function chainMessages(table: OwnedTable, { name, type, hook, priority, rules }: Chain): readonly Buffer[] {
  const family = families[table.family]
  const inTable = text(1, table.name)
  const position = nested(4, integer(1, hooks[hook]), integer(2, priority))
  const encoded = rules.map((rule) => nested(4, ...rule.conditions.flatMap(expressionsOf), ...actionOf(rule, family)))
  return [
    message(types.chain, family, inTable, text(3, name), position, text(7, type)),
    ...encoded.map((rule) => message(types.rule, family, inTable, text(2, name), rule)),
  ]
}

/** The transaction that creates the table. */
export function creation(table: OwnedTable): Buffer {
  return Buffer.concat([
    message(types.begin, 0),
    message(types.table, families[table.family], text(1, table.name), integer(2, flags.owner)),
    ...table.chains.flatMap((chain) => chainMessages(table, chain)),
    message(types.end, 0),
  ])
}
