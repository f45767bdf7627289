// In which order objects come back: owners before what they own, since what has no owner is deleted; then what others
// need first. Pure.
import { stringIn } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Place } from './staying.ts'

/** An object on its way back. */
export interface Candidate extends Kinship {
  readonly key: string
  readonly place: Place
  /** May be read anew each time that somebody asks for it. */
  readonly object: JsonObject
}

/** Who it is, and whose. */
export interface Kinship {
  readonly uid: string
  /** Uids of those that own it. */
  readonly owners: readonly string[]
}

/** Networks and namespaces first, and last what judges or starts others. */
const early = [
  'networking.k8s.io/servicecidrs',
  'core/namespaces',
  'apiextensions.k8s.io/customresourcedefinitions',
  'core/secrets',
  'core/persistentvolumeclaims',
  'core/persistentvolumes',
  'core/configmaps',
  'core/serviceaccounts',
  // By these the scheduler knows that a project has a host, and belongs on a public node with its new volumes.
  'core/services',
  'networking.k8s.io/ingresses',
]
const late = [
  'core/pods',
  'core/resourcequotas',
  'apiregistration.k8s.io/apiservices',
  'admissionregistration.k8s.io/mutatingadmissionpolicybindings',
  'admissionregistration.k8s.io/mutatingwebhookconfigurations',
  'admissionregistration.k8s.io/validatingwebhookconfigurations',
]

const rankOf = ({ resource }: Place): number => {
  const at = early.indexOf(resource)
  return at >= 0 ? at : early.length + late.indexOf(resource) + 1
}

const none: readonly string[] = []

export function kinshipOf(object: JsonObject): Kinship {
  const { ownerReferences } = metadataOf(object)
  return {
    uid: stringIn(object, 'metadata', 'uid'),
    owners: Array.isArray(ownerReferences) ? ownerReferences.map((owner) => stringIn(owner, 'uid')) : none,
  }
}

/** Owners that own each other are cut here; nobody has so many above them. */
const mostOwners = 20

/** So many candidates are looked at before others may have their turn. */
const portion = 2_000

/**
 * The candidates by how many owners are above them, then by kind, then as they were. `rest` is awaited now and then.
 */
export async function inOrder(
  candidates: readonly Candidate[],
  rest: () => Promise<void>,
): Promise<readonly Candidate[]> {
  const forEach = async (look: (one: Candidate) => void): Promise<void> => {
    for (const [at, one] of candidates.entries()) {
      if (at % portion === 0) await rest()
      look(one)
    }
  }
  // Most objects have no owner and own nothing: they cost next to nothing here.
  const owners = new Set<string>()
  await forEach((one) => one.owners.forEach((owner) => owners.add(owner)))
  const byUid = new Map<string, Candidate>()
  if (owners.size > 0) await forEach((one) => void (owners.has(one.uid) && byUid.set(one.uid, one)))
  const depths = new Map<Candidate, number>()
  const depthOf = (one: Candidate, below: number): number => {
    const above = one.owners
    const known = above.length === 0 ? 0 : depths.get(one)
    if (known !== undefined || below > mostOwners) return known ?? 0
    const depth = above
      .flatMap((uid) => byUid.get(uid) ?? [])
      .reduce((most, owner) => Math.max(most, depthOf(owner, below + 1) + 1), 0)
    depths.set(one, depth)
    return depth
  }
  const levels: Candidate[][][] = []
  await forEach((one) => void ((levels[depthOf(one, 0)] ??= [])[rankOf(one.place)] ??= []).push(one))
  // Nobody may have some of the ranks, which `forEach` passes over; `flat` takes ten times as long.
  const ordered: Candidate[] = []
  levels.forEach((level) =>
    level.forEach((same) => {
      for (const one of same) ordered.push(one)
    }),
  )
  return ordered
}
