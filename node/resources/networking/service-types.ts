// What a Service's type and policies imply: which addresses and ports it has. Defaults, checks and allocation all ask
// here.
import { listIn, stringIn, stringsIn, valueIn } from '../../objects/access.ts'
import type { ServiceSpec } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

type Spec = JsonOf<ServiceSpec>

/** Asks for endpoints to be spread over zones in proportion to their CPUs; and the name that it had before. */
export { topologyAnnotation } from '../../objects/services/traffic.ts'
export const olderTopologyAnnotation = 'service.kubernetes.io/topology-aware-hints'

/** `ClusterIP`, `NodePort`, `LoadBalancer` or `ExternalName`. */
export const typeOf = (spec: Spec): string => stringIn(spec, 'type')

/** Whether it has `clusterIPs`, be that `None`. */
export const needsAddress = (spec: Spec): boolean => typeOf(spec) !== 'ExternalName'

/** Whether its name stands for its Pods, and for no address of its own. */
export const isHeadless = (spec: Spec): boolean => stringsIn(spec, 'clusterIPs').join() === 'None'

/** Whether it is of type LoadBalancer. */
export const isBalanced = (spec: Spec): boolean => typeOf(spec) === 'LoadBalancer'

/** Whether it gets the node ports that it asks for. */
export const mayHaveNodePorts = (spec: Spec): boolean => typeOf(spec) === 'NodePort' || isBalanced(spec)

/** Whether it gets node ports without asking. */
export const needsNodePorts = (spec: Spec): boolean =>
  typeOf(spec) === 'NodePort' || (isBalanced(spec) && valueIn(spec, 'allocateLoadBalancerNodePorts') !== false)

/** Whether clients outside the cluster are meant to reach it. */
export const isExternal = (spec: Spec): boolean =>
  mayHaveNodePorts(spec) || (typeOf(spec) === 'ClusterIP' && listIn(spec, 'externalIPs').length > 0)

/** Whether a load balancer has to ask which machines have endpoints. */
export const needsHealthPort = (spec: Spec): boolean =>
  isBalanced(spec) && stringIn(spec, 'externalTrafficPolicy') === 'Local'
