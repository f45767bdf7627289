// What a backup asks of each volume: which files to leave out, and with which others it is captured. Pure.
import { assignmentOf } from '../../copies/api.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { machineClaim } from '../../objects/volumes/host-folders.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import type { Subject } from './saving.ts'
import { exclusionsIn } from './selection.ts'

/** A claim or host folder that goes into a backup. */
export interface Source {
  /** As in `BackupVolume.claim`. A shared folder has one for each project. */
  readonly titles: readonly string[]
  readonly volume: PersistentVolume
  readonly exclude: readonly string[]
}

/** Whether it is the empty claim that ties a project to the node of its host folders. */
export const isNodeTie = ({ claim }: Pick<Subject, 'claim'>): boolean => claim.endsWith(`/${machineClaim}`)

/** The claim as a source for the holder `to`, unless it is left out. */
export function claimSource(subject: Subject, patterns: readonly string[], to: string): readonly Source[] {
  const { claim, volume } = subject
  const exclude = isNodeTie(subject) ? [] : exclusionsIn(claim, patterns)
  // Regular copies must be whole, and put all files there anyway.
  const isCopiedThere = assignmentOf(volume)?.holders.includes(to) === true
  return exclude === undefined ? [] : [{ titles: [claim], volume, exclude: isCopiedThere ? [] : exclude }]
}

const namespacesOf = ({ titles }: Source): ReadonlySet<string> => new Set(titles.flatMap((one) => one.split('/', 1)))

const belongTogether = (one: Source, other: Source): boolean =>
  homeOf(one.volume) === homeOf(other.volume) && !namespacesOf(one).isDisjointFrom(namespacesOf(other))

/** Groups the data of each project on each node. Projects that share a folder form one group. */
export function captureGroups(sources: readonly Source[]): readonly (readonly Source[])[] {
  let groups: readonly (readonly Source[])[] = []
  for (const source of sources) {
    const joined = groups.filter((group) => group.some((other) => belongTogether(source, other)))
    groups = [...groups.filter((group) => !joined.includes(group)), [...joined.flat(), source]]
  }
  return groups
}
