// The messages of attachment as lists of fields, and back. They share the zone of membership, in which their kinds have
// numbers of their own.
import { unreachable } from '../base/assert.ts'
import {
  attachmentKinds,
  type AttachmentMessage,
  type HeardList,
  type ListVersion,
  type StateOf,
} from './attachment.ts'
import { count, flag, list, listOf, named, word } from './fields.ts'
import { maxPeersInList } from './limits.ts'

/** Lower numbers are SWIM's. */
const firstKind = 16
/** Machines in one list, as many as a cluster may have. More are refused as `tooLarge`. */
const maxMachines = 8192
const states = ['alive', 'suspect', 'dead', 'left'] as const

/** Whether the fields of a message of membership are those of attachment. */
export const isAttachment = ([kind]: readonly unknown[]): boolean => typeof kind === 'number' && kind >= firstKind

/** A pace is the last field, and optional: versions that do not know it read past it. */
const packPace = (pace: number | undefined): readonly number[] => (pace === undefined ? [] : [pace])
const readPace = (value: unknown): { readonly pace?: number } =>
  value === undefined ? {} : { pace: count(value, 'pace') }

const packState = ({ peer, state }: StateOf): unknown[] => [peer, states.indexOf(state)]
const packList = ({ holder, version, heard, left, pace }: HeardList): unknown[] => [
  holder,
  version,
  heard,
  left,
  ...packPace(pace),
]

/** A message as the list that goes into a frame; its kind comes first. */
export function packAttachment(m: AttachmentMessage): unknown[] {
  const kind = firstKind + attachmentKinds.indexOf(m.kind)
  switch (m.kind) {
    case 'heartbeat':
      return [kind, m.sequence, m.seen, m.roundTripMs, m.leaves]
    case 'memberStates':
      return [kind, m.sequence, m.isCutOff, m.from, m.to, m.states.map(packState), ...packPace(m.pace)]
    case 'listVersions':
      return [kind, m.versions.map(({ holder, version }) => [holder, version]), m.isStarting]
    case 'heardLists':
      return [kind, m.lists.map(packList), m.isComplete]
    default:
      return unreachable(m, 'message of attachment')
  }
}

function readState(value: unknown): StateOf {
  const f = list(value, 'state of a member', 2)
  return { peer: named(f[0]), state: word(f[1], 'state', states) }
}

function readVersion(value: unknown): ListVersion {
  const f = list(value, 'version of a list', 2)
  return { holder: named(f[0]), version: count(f[1], 'version') }
}

function readList(value: unknown): HeardList {
  const f = list(value, 'list', 4)
  return {
    ...readVersion(f),
    heard: listOf(f[2], 'heard', maxMachines, named),
    left: listOf(f[3], 'left', maxMachines, named),
    ...readPace(f[4]),
  }
}

/** Throws MessageError for what is no such message. */
export function readAttachment(f: readonly unknown[]): AttachmentMessage {
  const kind = word(count(f[0], 'attachment kind') - firstKind, 'attachment kind', attachmentKinds)
  switch (kind) {
    case 'heartbeat':
      return {
        kind,
        sequence: count(f[1], 'sequence'),
        seen: count(f[2], 'seen'),
        roundTripMs: count(f[3], 'round trip'),
        leaves: flag(f[4], 'leaves'),
      }
    case 'memberStates':
      return {
        kind,
        sequence: count(f[1], 'sequence'),
        isCutOff: flag(f[2], 'cut off'),
        from: count(f[3], 'from'),
        to: count(f[4], 'to'),
        states: listOf(f[5], 'states', maxMachines, readState),
        ...readPace(f[6]),
      }
    case 'listVersions':
      return {
        kind,
        versions: listOf(f[1], 'versions', maxPeersInList, readVersion),
        isStarting: flag(f[2], 'starting'),
      }
    case 'heardLists':
      return { kind, lists: listOf(f[1], 'lists', maxPeersInList, readList), isComplete: flag(f[2], 'complete') }
    default:
      return unreachable(kind, 'attachment kind')
  }
}
