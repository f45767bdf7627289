// The machines of a cluster and the paths between them, as `shoal status` and `shoal doctor` print them. Pure.
import { censusLines, followerWords, notablePeers } from '../base/census.ts'
import type { PairStatus, PeerStatus } from '../base/control.ts'
import { fewMachines, namesByText, someOf } from '../base/many.ts'
import { pathWords } from '../base/path-words.ts'
import { table } from './table.ts'

/** In a large cluster, so many troubles or findings are printed. */
const linesMost = 20

/** The first lines, and how many are left out, which `flag` shows. */
export const firstLines = (lines: readonly string[], flag = '--verbose'): readonly string[] =>
  lines.length <= linesMost
    ? lines
    : [...lines.slice(0, linesMost), `and ${lines.length - linesMost} more (${flag} lists them)`]

/** A table of all machines; of many, their numbers and those that matter, unless all are asked for. */
export function machineLines(peers: readonly PeerStatus[], isVerbose: boolean): readonly string[] {
  const isLarge = peers.length > fewMachines
  const listed = isLarge && !isVerbose ? notablePeers(peers) : peers
  const rows = listed.map((p) => [
    p.name,
    p.role,
    p.state,
    p.lag === undefined ? '-' : String(p.lag),
    p.address,
    p.runtime,
    p.pid === undefined ? '-' : String(p.pid),
  ])
  return [
    ...(isLarge ? [...censusLines(peers), ''] : []),
    ...table([['PEER', 'ROLE', 'STATE', 'LAG', 'ADDRESS', 'RUNTIME', 'PID'], ...rows]),
    ...(listed.length === peers.length ? [] : [`and ${peers.length - listed.length} more (--verbose lists them)`]),
    ...(peers.some(({ role }) => role === 'follower') ? ['', ...followerWords] : []),
  ]
}

/** The version of Shoal, for the end of the status' first line. If machines differ, it names them. */
export function versionWords(peers: readonly PeerStatus[]): string {
  const groups = namesByText(peers, ({ version }) => version)
  const words = groups.map(([version, names]) => (groups.length === 1 ? version : `${version} (${someOf(names)})`))
  return words.length === 0 ? '' : `  version ${words.join(', ')}`
}

/** What is said of machines, after an empty line. Of many, those of which the same is said share a line. */
export function noteLines(
  peers: readonly PeerStatus[],
  noteOf: (peer: PeerStatus) => string | undefined,
  isVerbose: boolean,
): readonly string[] {
  if (isVerbose || peers.length <= fewMachines)
    return peers.flatMap((peer) => (noteOf(peer) === undefined ? [] : ['', `${peer.name}: ${noteOf(peer)}`]))
  const lines = namesByText(peers, noteOf).map(([text, names]) => `${someOf(names)}: ${text}`)
  return lines.length === 0 ? [] : ['', ...firstLines(lines)]
}

/** How many paths there are of each kind. */
export const pathCounts = (pairs: readonly PairStatus[]): string =>
  [...Map.groupBy(pairs, pathWords)].map(([words, some]) => `${some.length} ${words}`).join('; ')
