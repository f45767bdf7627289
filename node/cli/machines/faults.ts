// What can happen to a machine of `shoal up` and to its network, beyond a kill and a pulled cable: as the yard takes
// it, and as people say it to `shoal machine`. Pure.
import { badArgument } from '../errors.ts'
import { type Flags, integerFlag } from '../verb.ts'
import { goodLine } from './line-quality.ts'
import type { LineChange } from './line.ts'

/** The flags of `shoal machine`. */
export const faultFlags = [
  [
    '--to <where>',
    "for move: another node's network, a new network behind this type of router (see `shoal up --help`), or public",
  ],
  ['--mtu <bytes>', 'for line: drop larger packets and fragments without ICMP; 1500 resets it'],
  ['--loss <percent>', 'for line: the packet loss in each direction'],
  ['--delay <ms>', 'for line: the delay in each direction'],
] as const
/** Their values. */
export type FaultFlags = Flags<typeof faultFlags>

/** One fault, of the machine that is named beside it. */
export type Fault =
  /**
   * To another address; with `to`, into the network of that machine, into a new home with such a router, or to
   * `public`.
   */
  | { readonly kind: 'move'; readonly to?: string }
  | { readonly kind: 'router'; readonly action: 'restart' | 'readdress' }
  | { readonly kind: 'line'; readonly change: LineChange }
  | { readonly kind: 'sleep' }
  | { readonly kind: 'wake' }

/** Every IPv4 host must take packets of this size (RFC 791). */
const mtuLeastBytes = 576
const delayMostMs = 5_000

/** The action that each flag belongs to. */
const flagActions = [
  ['to', 'move'],
  ['mtu', 'line'],
  ['loss', 'line'],
  ['delay', 'line'],
] as const

function lineChange(word: string | undefined, flags: FaultFlags): LineChange {
  if (word !== undefined && word !== 'up' && word !== 'down')
    throw badArgument.make({ argument: word, expected: 'down or up' })
  const change = {
    ...(word === undefined ? {} : { isUp: word === 'up' }),
    ...(flags.mtu === undefined ? {} : { mtuBytes: integerFlag(flags, 'mtu', 0, mtuLeastBytes, goodLine.mtuBytes) }),
    ...(flags.loss === undefined ? {} : { lossPercent: integerFlag(flags, 'loss', 0, 0, 100) }),
    ...(flags.delay === undefined ? {} : { delayMs: integerFlag(flags, 'delay', 0, 0, delayMostMs) }),
  }
  if (Object.keys(change).length === 0)
    throw badArgument.make({ argument: 'line', expected: 'down, up, --mtu, --loss or --delay after the name' })
  return change
}

/**
 * The fault of `shoal machine ACTION NAME WORD`; undefined for other actions. Throws SHOAL_BAD_ARGUMENT for what does
 * not go with the action.
 */
export function faultOf(action: string, word: string | undefined, flags: FaultFlags): Fault | undefined {
  for (const [flag, owner] of flagActions) {
    if (flags[flag] !== undefined && action !== owner)
      throw badArgument.make({ argument: `--${flag}`, expected: `this flag only with ${owner}` })
  }
  if (action === 'line') return { kind: 'line', change: lineChange(word, flags) }
  if (action === 'router') {
    if (word !== 'restart' && word !== 'readdress')
      throw badArgument.make({ argument: word ?? 'router', expected: 'restart or readdress after the name' })
    return { kind: 'router', action: word }
  }
  if (word !== undefined) throw badArgument.make({ argument: word, expected: 'nothing after the name' })
  if (action === 'move') return flags.to !== undefined ? { kind: 'move', to: flags.to } : { kind: 'move' }
  return action === 'sleep' || action === 'wake' ? { kind: action } : undefined
}
