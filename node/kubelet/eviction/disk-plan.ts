// What Pods are charged with on a disk: which have passed a limit that they set themselves, and what each has of a disk
// that is short. Pure. Source: Kubernetes documentation, Local ephemeral storage.
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import { specLimits } from '../../objects/pods/requests.ts'
import { quantity, quantityUnits } from '../../objects/quantity.ts'
import { containersOf, specOf } from '../view.ts'
import type { Eviction } from '../view.ts'
import type { Use } from './plan.ts'
import { amountText } from './signals.ts'

/** What a Pod occupies, in bytes or in inodes. */
export interface DiskUse {
  readonly pod: Pod
  /** Its empty folders on disk, by volume. */
  readonly folders: ReadonlyMap<string, number>
  /** Logs and what was written beside volumes, by container. */
  readonly containers: ReadonlyMap<string, number>
}

/** The folder of a claim that lies on this machine's own disk. */
export interface ClaimFolder {
  readonly podUid: string
  readonly claim: string
  readonly path: string
}

/** The same with what it occupies. */
export interface ClaimUse extends ClaimFolder {
  readonly used: number
}

const storage = 'ephemeral-storage'
const bytesOf = (text: string | undefined): number | undefined =>
  text === undefined ? undefined : quantityUnits(quantity(text))
const sum = (numbers: Iterable<number>): number => [...numbers].reduce((total, each) => total + each, 0)
const limitOf = (container: Container): number | undefined => bytesOf(container.resources?.limits?.[storage])

/** Containers that run as long as their Pod. */
const lasting = (pod: Pod): readonly Container[] =>
  containersOf(pod)
    .filter(({ kind }) => kind === 'app' || kind === 'sidecar')
    .map(({ container }) => container)

/** Whether the Pod has set a limit for which its use must be measured. */
export function hasDiskLimit(pod: Pod): boolean {
  const hasLimitedFolder = (specOf(pod).volumes ?? []).some(
    ({ emptyDir }) => emptyDir?.sizeLimit !== undefined && emptyDir.medium !== 'Memory',
  )
  return hasLimitedFolder || lasting(pod).some((each) => limitOf(each) !== undefined)
}

/** All that a Pod occupies and that goes with it. */
export const totalBytes = ({ folders, containers }: DiskUse): number => sum(folders.values()) + sum(containers.values())

/** Which of its own limits the Pod has passed; undefined for none. */
export function overLimit(use: DiskUse): Pick<Eviction, 'signal' | 'message'> | undefined {
  const spec = specOf(use.pod)
  for (const { name, emptyDir } of spec.volumes ?? []) {
    const limit = bytesOf(emptyDir?.sizeLimit) ?? 0
    if (limit > 0 && (use.folders.get(name) ?? 0) > limit) {
      return {
        signal: 'emptydirfs.limit',
        message: `Usage of EmptyDir volume "${name}" exceeds the limit "${emptyDir?.sizeLimit}". `,
      }
    }
  }
  // The Pod as a whole has a limit when each of its containers has.
  const whole = spec.containers.every((each) => limitOf(each) !== undefined) ? specLimits(spec).get(storage) : undefined
  if (whole !== undefined && totalBytes(use) > whole) {
    return {
      signal: 'ephemeralpodfs.limit',
      message: `Pod ephemeral local storage usage exceeds the total limit of containers ${amountText(storage, whole)}. `,
    }
  }
  const container = lasting(use.pod).find((each) => (use.containers.get(each.name) ?? 0) > (limitOf(each) ?? Infinity))
  if (container === undefined) return undefined
  return {
    signal: 'ephemeralcontainerfs.limit',
    message: `Container ${container.name} exceeded its local ephemeral storage limit "${container.resources?.limits?.[storage]}". `,
  }
}

/**
 * What a Pod is charged with. The volume of a claim outlives it, so its end frees nothing of that, and only stops the
 * growth: such a volume counts with what it has gained since `before`, which has the sizes by path, and not at all if
 * that is less than `least`.
 */
export function chargeOf(
  use: DiskUse,
  claims: readonly ClaimUse[],
  before: ReadonlyMap<string, number>,
  least: number,
): Use {
  const own = claims.filter(({ podUid }) => podUid === use.pod.metadata.uid)
  const gains = own.map(({ claim, path, used }) => [claim, used - (before.get(path) ?? used)] as const)
  const grown = new Map(gains.filter(([, gain]) => gain >= least))
  return { pod: use.pod, used: totalBytes(use) + sum(grown.values()), containers: use.containers, claims: grown }
}
