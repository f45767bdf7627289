// What a whole Pod requests, or is limited to, as exact quantities: the sum of its containers, or the largest of its init containers,
// whichever is more. Sidecars run beside the containers and count with them. What the Pod states for itself takes the place of the
// sum, and the overhead of its runtime class comes on top.
// Source: Kubernetes concepts, Init containers (resource sharing), Sidecar containers, Resource management (Pod-level resources); KEP-1287.
import type { Container, Pod, PodSpec, PodStatus, ResourceRequirements } from '../generated/core-v1.ts'
import { compareQuantities, formatQuantity, parseQuantity, type Quantity } from '../quantity.ts'

/** Quantities by the names of their resources. */
export type Totals = ReadonlyMap<string, Quantity>

/** A field such as `requests` or `allocatable`. */
export type ResourceList = { readonly [name: string]: string }

/** The two sides of `resources`. */
export type Bound = 'requests' | 'limits'

/** The quantities of a list; what is no quantity counts as nothing. */
export function totalsOf(list: ResourceList | undefined): Totals {
  const totals = new Map<string, Quantity>()
  for (const [name, text] of Object.entries(list ?? {})) {
    const parsed = parseQuantity(String(text))
    if (typeof parsed !== 'string') totals.set(name, parsed)
  }
  return totals
}

/** The same in canonical text. */
export const listOf = (totals: Totals): ResourceList => Object.fromEntries([...totals].map(([name, amount]) => [name, formatQuantity(amount)]))

function merged(parts: readonly Totals[], join: (known: Quantity, more: Quantity) => Quantity): Totals {
  const result = new Map<string, Quantity>()
  for (const part of parts) {
    for (const [name, amount] of part) {
      const known = result.get(name)
      result.set(name, known === undefined ? amount : join(known, amount))
    }
  }
  return result
}

/** A sum is written as its first part is that is not zero. */
const plus = (known: Quantity, more: Quantity): Quantity => ({ nanos: known.nanos + more.nanos, format: (known.nanos === 0n ? more : known).format })
const sum = (...parts: readonly Totals[]): Totals => merged(parts, plus)
const largest = (...parts: readonly Totals[]): Totals => merged(parts, (known, more) => (compareQuantities(more, known) > 0 ? more : known))

/** Whether an init container goes on running beside the others. */
export const isSidecar = (container: Pick<Container, 'restartPolicy'>): boolean => container.restartPolicy === 'Always'

/** Whether a Pod can state this resource for all its containers together. */
export const isPodLevelResource = (name: string): boolean => name === 'cpu' || name === 'memory' || name.startsWith('hugepages-')

/** The most that the containers need at any one time, if each needs what `of` says. */
export function containersTotal(spec: PodSpec, of: (container: Container) => Totals): Totals {
  let sidecars: Totals = new Map()
  let whileStarting: Totals = new Map()
  for (const container of spec.initContainers ?? []) {
    const withSidecars = sum(of(container), sidecars)
    if (isSidecar(container)) sidecars = withSidecars
    whileStarting = largest(whileStarting, withSidecars)
  }
  const whileRunning = merged([...spec.containers.map(of), sidecars], plus)
  return largest(whileRunning, whileStarting)
}

/** Whether the Node has said that it can never grant what the spec now asks for. */
export const isResizeInfeasible = (status: PodStatus | undefined): boolean =>
  status?.conditions?.find(({ type }) => type === 'PodResizePending')?.reason === 'Infeasible'

/** What the kubelet reports of a container, or of the Pod as a whole. */
interface Reported {
  readonly resources?: ResourceRequirements | undefined
  readonly allocatedResources?: ResourceList | undefined
}

/** While a resize is under way, the larger of what is wanted and what is granted is taken. What cannot be granted is not. */
function held(bound: Bound, wanted: ResourceRequirements | undefined, reported: Reported | undefined, isInfeasible: boolean): Totals {
  if (reported?.resources === undefined) return totalsOf(wanted?.[bound])
  const granted = [reported.resources[bound], bound === 'requests' ? reported.allocatedResources : undefined]
  return largest(...(isInfeasible ? granted : [wanted?.[bound], ...granted]).map(totalsOf))
}

/**
 * The total of a Pod. With its status it is what the Pod holds on its Node, also in the middle of a resize; without, what its spec asks
 * for. `unstated` is what a container counts with where it says nothing.
 */
export function podTotals({ spec, status }: Pick<Pod, 'spec' | 'status'>, bound: Bound, unstated: Totals = new Map()): Totals {
  if (spec === undefined) return new Map()
  const isInfeasible = isResizeInfeasible(status)
  const sidecars = new Set(spec.initContainers?.filter(isSidecar).map(({ name }) => name))
  const running = [...status?.containerStatuses ?? [], ...status?.initContainerStatuses?.filter(({ name }) => sidecars.has(name)) ?? []]
  const reports = new Map(running.map((report) => [report.name, report]))
  const ofContainer = ({ name, resources }: Container): Totals => new Map([...unstated, ...held(bound, resources, reports.get(name), isInfeasible)])
  const total = new Map(containersTotal(spec, ofContainer))
  const ofPod = held(bound, spec.resources, status, isInfeasible)
  for (const name of Object.keys(spec.resources?.[bound] ?? {}).filter(isPodLevelResource)) {
    const amount = ofPod.get(name)
    if (amount !== undefined) total.set(name, amount)
  }
  // No limit stays no limit.
  const overhead = [...totalsOf(spec.overhead)].filter(([name]) => bound === 'requests' || (total.get(name)?.nanos ?? 0n) !== 0n)
  return sum(total, new Map(overhead))
}
