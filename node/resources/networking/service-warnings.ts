// What whoever writes a valid Service is told: first what Kubernetes says too, in its words, then what has no effect
// here.
import { speaks } from '../../base/releases.ts'
import { has, listIn, objectIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Service, ServiceSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { cidrWarnings, ipWarnings } from '../address-checks.ts'
import { noEffect } from '../no-effect.ts'
import type { WarningContext } from '../types.ts'
import { isHeadless, needsAddress, olderTopologyAnnotation, topologyAnnotation } from './service-types.ts'

type Spec = JsonOf<ServiceSpec>

function* ofHeadless(spec: Spec): Iterable<string> {
  if (stringIn(spec, 'loadBalancerIP') !== '') yield 'spec.loadBalancerIP is ignored for headless services'
  if (listIn(spec, 'externalIPs').length > 0) yield 'spec.externalIPs is ignored for headless services'
  if (spec.sessionAffinity !== 'None') yield 'spec.SessionAffinity is ignored for headless services'
}

function* asKubernetes(spec: Spec, annotations: JsonObject, context: WarningContext): Iterable<string> {
  if (has(annotations, olderTopologyAnnotation))
    yield `annotation ${olderTopologyAnnotation} is deprecated, please use ${topologyAnnotation} instead`
  yield* stringsIn(spec, 'clusterIPs').flatMap((address, at) => ipWarnings(`spec.clusterIPs[${at}]`, address))
  if (isHeadless(spec)) yield* ofHeadless(spec)
  const external = stringsIn(spec, 'externalIPs')
  yield* external.flatMap((address, at) => ipWarnings(`spec.externalIPs[${at}]`, address))
  yield* ipWarnings('spec.loadBalancerIP', stringIn(spec, 'loadBalancerIP'))
  yield* stringsIn(spec, 'loadBalancerSourceRanges').flatMap((range, at) =>
    cidrWarnings(`spec.loadBalancerSourceRanges[${at}]`, range),
  )
  if (!needsAddress(spec) && external.length > 0) yield 'spec.externalIPs is ignored when spec.type is "ExternalName"'
  if (needsAddress(spec) && stringIn(spec, 'externalName') !== '')
    yield 'spec.externalName is ignored when spec.type is not "ExternalName"'
  if (spec.trafficDistribution === 'PreferClose' && speaks(context, '1.36'))
    yield 'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"'
}

function* withoutEffect(spec: Spec, annotations: JsonObject): Iterable<string> {
  if (listIn(spec, 'externalIPs').length > 0 && needsAddress(spec) && !isHeadless(spec)) {
    yield noEffect(
      'spec.externalIPs',
      'anybody could take the traffic of others with it. Use type LoadBalancer, with spec.loadBalancerIP for an address of an AddressPool',
    )
  }
  const asking = [topologyAnnotation, olderTopologyAnnotation].find(
    (key) => stringIn(annotations, key).toLowerCase() === 'auto',
  )
  if (asking !== undefined) yield noEffect(`annotation ${asking}`, 'use spec.trafficDistribution: PreferSameZone')
}

/** The warnings for a Service after its defaults. */
export function serviceWarnings(
  service: JsonOf<Service>,
  _old: JsonOf<Service> | undefined,
  context: WarningContext,
): readonly string[] {
  const spec = objectIn(service, 'spec')
  const annotations = objectIn(service, 'metadata', 'annotations')
  return [...asKubernetes(spec, annotations, context), ...withoutEffect(spec, annotations)]
}
