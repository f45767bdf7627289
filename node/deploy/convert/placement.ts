// On which machines the Pods of a service may run: `deploy.placement`, `platform`, and what its volumes ask for.
import type {
  NodeSelectorRequirement,
  PodAffinity,
  PodSpec,
  TopologySpreadConstraint,
} from '../../objects/generated/core-v1.ts'
import { labelValueErrors, qualifiedName } from '../../objects/names.ts'
import type { Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'
import { objectName, unlessBlank, unlessEmpty } from './names.ts'
import { serviceLabel } from './types.ts'

/**
 * On Pods of which a machine runs only one. A label of its own, so that a revision without the rule can start beside
 * one with it.
 */
export const aloneLabel = 'shoal.dev/one-per-machine'

const hostnameLabel = 'kubernetes.io/hostname'
const nodeLabels = new Map([
  ['node.hostname', hostnameLabel],
  ['node.platform.os', 'kubernetes.io/os'],
  ['node.platform.arch', 'kubernetes.io/arch'],
])
const architectures = new Map([
  ['x86_64', 'amd64'],
  ['aarch64', 'arm64'],
])

/** The label of Nodes that stands for an attribute of Swarm's nodes. */
function nodeLabelOf(attribute: string): string | undefined {
  const label = nodeLabels.get(attribute) ?? /^(?:node|engine)\.labels\.(.+)$/.exec(attribute)?.[1]
  return label !== undefined && qualifiedName(label).length === 0 ? label : undefined
}

/** Whether the service names its machine. */
export const isPinned = ({ deploy }: Service): boolean =>
  deploy.constraints.some((constraint) => /^\s*node\.hostname\s*==/.test(constraint))

function constraintsOf(service: Service, { findings }: Converting): readonly NodeSelectorRequirement[] {
  const origin = service.at('deploy', 'placement', 'constraints')
  return service.deploy.constraints.flatMap((constraint) => {
    const [, attribute = '', operator, written = ''] = /^\s*([^\s=!]+)\s*(==|!=)\s*(\S+)\s*$/.exec(constraint) ?? []
    const key = nodeLabelOf(attribute)
    const value = key === 'kubernetes.io/arch' ? (architectures.get(written) ?? written) : written
    if (key !== undefined && labelValueErrors(value).length === 0)
      return [{ key, operator: operator === '==' ? 'In' : 'NotIn', values: [value] }]
    if (attribute === 'node.role')
      findings.warn(origin, `"${constraint}" has no effect: the machines of this cluster have no roles`)
    else
      findings.refuse(
        origin,
        `"${constraint}" cannot be honoured: compare ${[...nodeLabels.keys()].join(', ')} or node.labels.NAME by == or !=`,
      )
    return []
  })
}

function platformOf(service: Service, { findings, options }: Converting): readonly NodeSelectorRequirement[] {
  const [system = 'linux', architecture] =
    service.platform
      ?.toLowerCase()
      .replace(/^(?=amd64|arm64)/, 'linux/')
      .split('/') ?? []
  if (system !== 'linux') {
    // A runtime of its own, such as one for WebAssembly, runs them on any processor.
    if (service.runtime === undefined) {
      findings.refuse(
        service.at('platform'),
        `the machines of the cluster run programs for Linux, and none for ${system}`,
      )
    }
    return []
  }
  const values =
    architecture === undefined
      ? (options.architectures?.get(service.name) ?? [])
      : [architectures.get(architecture) ?? architecture]
  return values.length === 0 ? [] : [{ key: 'kubernetes.io/arch', operator: 'In', values: values.toSorted() }]
}

function spreadOf(service: Service, converting: Converting): readonly TopologySpreadConstraint[] {
  const keys = service.deploy.spreadOver.flatMap((attribute) => {
    const label = nodeLabelOf(attribute)
    if (label === undefined) {
      converting.findings.warn(
        service.at('deploy', 'placement', 'preferences'),
        `"${attribute}" has no effect: spread over node.labels.NAME`,
      )
    }
    return label ?? []
  })
  const labelSelector = { matchLabels: converting.selector(service) }
  return [...new Set(keys)].map((topologyKey) => ({
    topologyKey,
    maxSkew: 1,
    whenUnsatisfiable: 'ScheduleAnyway',
    labelSelector,
  }))
}

/** What a service's volumes and its way of being replaced ask of the machines. */
export interface Neighbourhood {
  /** Services that must be on one machine with it, itself among them. */
  readonly together: readonly string[]
  /** Whether a second Pod must wait until the first has gone from the machine. */
  readonly isAlone: boolean
}

type Placement = Pick<PodSpec, 'affinity' | 'topologySpreadConstraints'>

/** The parts of a Pod's spec that the scheduler reads. */
export function placementOf(service: Service, { together, isAlone }: Neighbourhood, converting: Converting): Placement {
  const { maxReplicasPerNode = 1 } = service.deploy
  if (maxReplicasPerNode > 1) {
    converting.findings.warn(
      service.at('deploy', 'placement', 'max_replicas_per_node'),
      'has no effect: only 1 can be honoured',
    )
  }
  const matchExpressions = [...constraintsOf(service, converting), ...platformOf(service, converting)]
  const onMachineOf = (key: string, names: readonly string[]): PodAffinity => {
    const labelSelector = { matchExpressions: [{ key, operator: 'In', values: names.map(objectName).sort() }] }
    return { requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector, topologyKey: hostnameLabel }] }
  }
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } }
  return {
    affinity: unlessBlank({
      nodeAffinity: matchExpressions.length > 0 ? nodeAffinity : undefined,
      podAffinity: together.length > 1 ? onMachineOf(serviceLabel, together) : undefined,
      podAntiAffinity: isAlone ? onMachineOf(aloneLabel, [service.name]) : undefined,
    }),
    topologySpreadConstraints: unlessEmpty(spreadOf(service, converting)),
  }
}
