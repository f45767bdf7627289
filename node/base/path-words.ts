// The kinds of paths between machines, and of NATs, in the words that the command prints. Pure.
import type { PairStatus, PathsReport } from './control.ts'

const kindWords: { readonly [kind in PairStatus['kind']]: (via: string) => string } = {
  lan: () => 'LAN',
  direct: () => 'direct',
  punched: () => 'direct, through NAT',
  relay: (via) => `through ${via}`,
  tcp: () => 'direct, over TCP',
  'relay-tcp': (via) => `through ${via}, over TCP`,
  none: () => 'none',
}

/** `through alpha, over TCP`. */
export const pathWords = ({ kind, via = 'a relay' }: PairStatus): string => kindWords[kind](via)

/** `0.4 ms`, `38 ms`. */
export const roundTripWords = ({ roundTripMs }: PairStatus): string =>
  roundTripMs === undefined ? '-' : `${roundTripMs < 10 ? roundTripMs.toFixed(1) : Math.round(roundTripMs)} ms`

const natKindWords: { readonly [kind in PathsReport['machines'][number]['nat']]: string } = {
  none: 'none',
  'port-keeping': 'keeps ports',
  'port-changing': 'changes ports',
  symmetric: 'symmetric',
  'udp-blocked': 'lets no UDP out',
  unknown: 'not seen from outside',
}

/** What stands before a machine. */
export const natWords = ({ nat, isMapped }: PathsReport['machines'][number]): string =>
  `${natKindWords[nat]}${isMapped ? ', port mapped' : ''}`
