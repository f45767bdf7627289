// Decides how a machine's network sees that machine's own Pods, and their endpoints. Pure.
import type { Node, Pod, Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { containsLabels } from '../../objects/pods/label-match.ts'
import { isPodActive, isPodReady } from '../../objects/pods/lifecycle.ts'
import { isRetained } from '../../objects/pods/retention.ts'
import { endpointsIn, managedBy, managedByLabel, serviceNameLabel } from '../../objects/services/endpoints.ts'
import { familiesOf } from '../../objects/services/ip-families.ts'
import { endpointOf, hasDerivedEndpoints, isHeadless, podAddresses } from '../../objects/services/pod-addresses.ts'
import { trafficDistributionOf } from '../../objects/services/traffic.ts'
import type { PodReport } from './pod-reports.ts'

/** The Pod with the status that its kubelet reports. Labels and spec are the stored ones while there are any. */
export function localPod(stored: Pod | undefined, report: PodReport | undefined): Pod | undefined {
  const pod = stored ?? report?.pod
  if (pod === undefined || report === undefined) return pod
  const { status, isEnding } = report
  if (!isEnding) return { ...pod, status, metadata: { ...pod.metadata, deletionTimestamp: undefined } }
  if (stored !== undefined) return { ...pod, status }
  // It gets no new connections and frees its host ports, but policies apply to it until it has stopped.
  const containers = (pod.spec?.containers ?? []).map((container) => ({
    ...container,
    ports: container.ports?.map((port) => ({ ...port, hostPort: undefined })),
  }))
  return { ...pod, spec: { ...pod.spec, containers }, status: { ...status, conditions: [] } }
}

/** Whether the Pod is an endpoint of a Service of its namespace. */
export function selects(service: Service, pod: Pod): boolean {
  return hasDerivedEndpoints(service) && containsLabels(service.spec?.selector ?? {}, pod.metadata.labels)
}

/**
 * The slices of a Service, in which the reported Pods of its namespace have slices of their own in the place of their
 * stored endpoints. Slices that people have written stay as they are.
 */
export function localSlices(
  service: Service,
  stored: readonly EndpointSlice[],
  reported: readonly Pod[],
  node: Node | undefined,
): readonly EndpointSlice[] {
  const selected = reported.filter((pod) => selects(service, pod))
  if (selected.length === 0) return stored
  const uids = new Set(selected.map(({ metadata }) => metadata.uid))
  // Just after a partition, the other endpoints include replacements that are about to be deleted, and that may not
  // reach this machine's Pods yet. So it goes on with its own for a moment.
  const hasReturned = (pod: Pod): boolean => isRetained(pod) && isPodActive(pod) && isPodReady(pod)
  const staysLocal = !isHeadless(service) && selected.some(hasReturned)
  const isLeftOut = (uid: string | undefined): boolean => staysLocal || uids.has(uid)
  return [...stored.map((slice) => without(slice, isLeftOut)), ...slicesOfPods(service, selected, node)]
}

function without(slice: EndpointSlice, isLeftOut: (uid: string | undefined) => boolean): EndpointSlice {
  if (slice.metadata.labels?.[managedByLabel] !== managedBy) return slice
  const endpoints = endpointsIn(slice).filter(({ targetRef }) => !isLeftOut(targetRef?.uid))
  return endpoints.length === endpointsIn(slice).length ? slice : { ...slice, endpoints }
}

function slicesOfPods(service: Service, pods: readonly Pod[], node: Node | undefined): readonly EndpointSlice[] {
  const { namespace, name = '' } = service.metadata
  return familiesOf(service).flatMap((family) =>
    podAddresses(service, pods, family).map((address) => ({
      // No stored slice has a colon in its name.
      metadata: { namespace, name: `${name}:${family}:${address.target.uid}`, labels: { [serviceNameLabel]: name } },
      addressType: family,
      ports: address.ports,
      endpoints: [endpointOf(address, () => node, trafficDistributionOf(service))],
    })),
  )
}

/** The slice as with `PreferSameNode`. Hints leave open connections, DNS and load balancer addresses alone. */
export function withNodeHints(slice: EndpointSlice): EndpointSlice {
  const endpoints = endpointsIn(slice).map((endpoint) => ({
    ...endpoint,
    hints: { forNodes: [{ name: endpoint.nodeName ?? '' }], ...endpoint.hints },
  }))
  return { ...slice, endpoints }
}
