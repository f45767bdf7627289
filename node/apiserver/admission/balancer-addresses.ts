// Warns whoever writes a LoadBalancer Service, also in a dry run, if it will not get the address that it asks for or
// that it had in another cluster. It changes and refuses nothing: a pool may be created later.
import { sharedAddressesLevel } from '../../../protocol/base/levels.ts'
import { controllersUser } from '../../identity/users.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { anyAddress, isInPool, requestedAddress, takenAddresses } from '../../objects/services/address-choice.ts'
import type { AddressPool } from '../../objects/services/address-pool.ts'
import { requestedPool, requestFault, requestsOf } from '../../objects/services/address-requests.ts'
import { sharingObstacle } from '../../objects/services/address-sharing.ts'
import { familiesOf } from '../../objects/services/ip-families.ts'
import { addressesOf, isOwnBalancer, ownAddressesOf } from '../../objects/services/load-balancer.ts'
import { isOnPeers, needsNoAddress, onPeersAdvice, onPeersAnnotation } from '../../objects/services/on-peers.ts'
import { noEffect } from '../../resources/no-effect.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

const typed = <T>(object: JsonObject): T => JSON.parse(JSON.stringify(object))

const isBalancer = (service: JsonObject): boolean =>
  isOwnBalancer(stringIn(service, 'spec', 'type'), stringIn(service, 'spec', 'loadBalancerClass'))

/** Nobody reads the warnings of controllers, and they write to many Services when a node fails. */
const isServiceWrite = ({ definition, subresource, operation, user }: AdmissionRequest): boolean =>
  definition.group === '' &&
  definition.resource === 'services' &&
  subresource === '' &&
  operation !== 'delete' &&
  user.name !== controllersUser

function nodesIn(world: AdmissionWorld): ReadonlyMap<string, string> {
  const nodes = new Map<string, string>()
  for (const node of world.all('', 'nodes')) {
    for (const one of objectsIn(node, 'status', 'addresses'))
      nodes.set(stringIn(one, 'address'), stringIn(node, 'metadata', 'name'))
  }
  return nodes
}

/** Why the controller will let the Service wait. */
function waits(service: Service, services: readonly Service[], world: AdmissionWorld): readonly string[] {
  const fault = requestFault(service)
  if (fault !== undefined) return [fault.message]
  const canShare = world.featureLevel() >= sharedAddressesLevel
  const taken = takenAddresses(service, { services, nodes: nodesIn(world), canShare })
  const pools = [...world.all('shoal.dev', 'addresspools')].map(typed<AddressPool>)
  const held = addressesOf(service)
  const requests = requestsOf(service)
  const named = requestedPool(service)
  const choices =
    requests.length === 0 && !held.some((address) => isInPool(address, named, pools))
      ? familiesOf(service).map((family) => anyAddress(family, pools, taken, [], named))
      : requests.filter(({ address }) => !held.includes(address)).map((one) => requestedAddress(one, pools, taken))
  const isServed = requests.length === 0 && choices.some(({ kind }) => kind === 'assign')
  if (isServed && service.spec?.ipFamilyPolicy !== 'RequireDualStack') return []
  return choices.flatMap((choice) => (choice.kind === 'waiting' ? choice.message : []))
}

/** The Services with which it has an address, and can no longer share it. */
function* conflicts(service: Service, others: readonly Service[]): Iterable<string> {
  for (const other of others) {
    const address = ownAddressesOf(other).find((one) => addressesOf(service).includes(one))
    const obstacle = address === undefined ? undefined : sharingObstacle(service, other)
    if (obstacle === undefined) continue
    const name = `${other.metadata.namespace}/${other.metadata.name}`
    yield `it can no longer share ${address} with the Service ${name}, so one of them loses the address. ${obstacle}`
  }
}

function* warningsOf(service: Service, world: AdmissionWorld): Iterable<string> {
  const { namespace, name } = service.metadata
  if (needsNoAddress(service)) {
    for (const source of new Set(requestsOf(service).map((request) => request.source)))
      yield noEffect(source, `with ${onPeersAnnotation}, the Service is served at the addresses of all nodes`)
    return
  }
  const others = [...world.all('', 'services')]
    .filter(isBalancer)
    .map(typed<Service>)
    .filter(({ metadata }) => metadata.namespace !== namespace || metadata.name !== name)
  for (const reason of new Set(waits(service, others, world))) yield `the Service waits for its address. ${reason}`
  yield* conflicts(service, others)
  const annotated = requestsOf(service).find(({ address }) => address !== service.spec?.loadBalancerIP)
  if (annotated !== undefined && world.featureLevel() < sharedAddressesLevel)
    yield `the Service may get another address than ${annotated.address} until all nodes are upgraded`
}

/** Judges the Service as it would be stored. */
export const balancerAddresses: AdmissionPlugin = {
  name: 'BalancerAddresses',
  handles: isServiceWrite,
  admit: ({ object, warn }, world) => {
    if (isBalancer(object)) for (const warning of warningsOf(typed<Service>(object), world)) warn(warning)
    return object
  },
}

/** Sees a new Service before its status is cleared. That of an exported one has the addresses that clients use. */
export const exportedAddresses: AdmissionPlugin = {
  name: 'ExportedAddresses',
  handles: (request) => request.operation === 'create' && isServiceWrite(request),
  admit: ({ object, warn }) => {
    if (!isBalancer(object)) return object
    const service = typed<Service>(object)
    const had = addressesOf(service).join(', ')
    if (had === '' || isOnPeers(service) || requestsOf(service).length > 0) return object
    const remedy = `To keep an address that no node has, set spec.loadBalancerIP. ${onPeersAdvice}`
    warn(noEffect('status.loadBalancer', `the Service had ${had}, and gets any address of a pool. ${remedy}`))
    return object
  },
}
