// What the cluster tells the peer of a volume about its copies: under which key, to whom and how often. The controller
// writes it on the PersistentVolume, which is all that a guest sees. Pure.
import { isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { assignmentAnnotation } from '../../objects/volumes/copy-names.ts'
import { isKeyId } from './names.ts'
import { type CopyRequest, requestIn } from './requests.ts'
import type { CopyHook, WrittenSettings } from './settings.ts'
import { storedIn, unlessEmpty } from './stored.ts'

export { assignmentAnnotation }

/** The copies that a volume is to have. */
export interface CopyAssignment {
  /** The id of the volume's key. */
  readonly key: string
  /** Who gets a copy in each round. */
  readonly holders: readonly string[]
  /** Peers that were replaced as holders, and when. They are not chosen again for a while. */
  readonly avoided?: { readonly [holder: string]: string } | undefined
  /** Absent while the volume gets no rounds: it asks for none, or no claim has it. */
  readonly everyMs?: number | undefined
  /** Since when it has had rounds, as a timestamp. */
  readonly since?: string | undefined
  readonly hook?: CopyHook | undefined
  /** What its class has said. That holds on if the class is deleted. */
  readonly ofClass?: WrittenSettings | undefined
  readonly requests: readonly CopyRequest[]
  /** The snapshots that another volume is being filled from. */
  readonly pinned?: readonly string[] | undefined
  /** Some machine's restic reads only `portableFormat`, so repositories in another format get no further copies. */
  readonly needsPortable?: true | undefined
  /** Every node is known to read `compressedFormat`. */
  readonly mayCompress?: true | undefined
  /** Why it has fewer holders than it asks for, for people. */
  readonly lack?: string | undefined
}

/** The assignment of a volume; undefined if it never had copies. */
export function assignmentOf(volume: PersistentVolume): CopyAssignment | undefined {
  const value = storedIn(volume, assignmentAnnotation)
  const key = stringIn(value, 'key')
  if (!isKeyId(key)) return undefined
  const command = stringsIn(value, 'hook', 'command')
  const textsIn = (field: string): { readonly [name: string]: string } =>
    Object.fromEntries(Object.keys(objectIn(value, field)).map((name) => [name, stringIn(value, field, name)]))
  return {
    key,
    holders: stringsIn(value, 'holders'),
    avoided: textsIn('avoided'),
    everyMs: numberIn(value, 'everyMs'),
    since: unlessEmpty(stringIn(value, 'since')),
    hook: command.length === 0 ? undefined : { command, container: unlessEmpty(stringIn(value, 'hook', 'container')) },
    ofClass: textsIn('ofClass'),
    requests: objectsIn(value, 'requests').map((request) => requestIn(request, stringIn(request, 'by'))),
    pinned: stringsIn(value, 'pinned'),
    needsPortable: isTrue(value, 'needsPortable') || undefined,
    mayCompress: isTrue(value, 'mayCompress') || undefined,
    lack: unlessEmpty(stringIn(value, 'lack')),
  }
}

/** Who gets copies of the volume, in rounds or on request. */
export const receiversOf = ({ holders, requests }: CopyAssignment): readonly string[] => [
  ...new Set([...holders, ...requests.flatMap(({ to }) => to ?? [])]),
]
