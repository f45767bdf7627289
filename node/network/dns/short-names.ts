// Answers `api` as `api.NAMESPACE.svc.DOMAIN` for Pods with Docker's defaults. Programs with a resolver of their own,
// such as nginx and HAProxy, ignore the search list, and Docker's DNS server needs none. With these Pods' `ndots`,
// musl also ignores it for `api.OTHER-NAMESPACE`. Pure.
import { hasDockerDefaults } from '../../objects/docker/annotations.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { answer, type ZoneAnswer, type ZoneView } from './zone.ts'

/**
 * Each such Pod, by its address. `starting` has the addresses by Pod UID that the kubelet has
 * reported, since a container may ask before its Pod's status shows them.
 */
export function shortNameClients(
  pods: readonly Pod[],
  starting: ReadonlyMap<string, string>,
): ReadonlyMap<string, Pod> {
  const clients = new Map<string, Pod>()
  const reported = new Set(starting.values())
  for (const pod of pods.filter(hasDockerDefaults)) {
    const { metadata, spec, status } = pod
    if (spec?.hostNetwork === true || status?.phase === 'Succeeded' || status?.phase === 'Failed') continue
    // After a reboot a status may still show an address that another Pod has got.
    const shown = reported.has(status?.podIP ?? '') ? undefined : status?.podIP
    const address = starting.get(metadata.uid ?? '') ?? shown
    if (address !== undefined) clients.set(address, pod)
  }
  return clients
}

/**
 * The answer to a name outside the cluster's domain, if the client's search list would find it there. Pods in the host's
 * network cannot be told apart, so they have no namespace.
 */
export function answerShortName(
  view: ZoneView,
  { name, type }: { readonly name: string; readonly type: string },
  client: string,
  isInHostNetwork = false,
): Extract<ZoneAnswer, { kind: 'found' }> | undefined {
  const namespace = view.namespaceOfClient?.(client)
  if ((namespace === undefined && !isInHostNetwork) || name === '.') return undefined
  const own = namespace === undefined ? [] : [`${namespace}.svc.${view.domain}`]
  // A namespace must not hide the top-level domain or the host of the same name.
  const others = name.includes('.') ? [`svc.${view.domain}`, view.domain] : []
  const results = [...own, ...others].map((domain) => answer(view, { name: `${name}.${domain}`, type }))
  const result = results.find((one) => one.kind === 'found')
  return result && { ...result, records: result.records.map((record) => ({ ...record, name })) }
}
