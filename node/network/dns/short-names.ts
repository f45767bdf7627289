// Answers `api` as `api.NAMESPACE.svc.DOMAIN` for Pods with Docker's defaults. Programs with a resolver of their own,
// such as nginx and HAProxy, ignore the search list, and Docker's DNS server needs none. Pure.
import { hasDockerDefaults } from '../../objects/docker/annotations.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { answer, type ZoneAnswer, type ZoneView } from './zone.ts'

/**
 * The namespace of each such Pod, by its address. `starting` has the addresses by Pod UID that the kubelet has
 * reported, since a container may ask before its Pod's status shows them.
 */
export function shortNameClients(
  pods: readonly Pod[],
  starting: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const clients = new Map<string, string>()
  const reported = new Set(starting.values())
  for (const { metadata, spec, status } of pods.filter(hasDockerDefaults)) {
    if (spec?.hostNetwork === true || status?.phase === 'Succeeded' || status?.phase === 'Failed') continue
    // After a reboot a status may still show an address that another Pod has got.
    const shown = reported.has(status?.podIP ?? '') ? undefined : status?.podIP
    const address = starting.get(metadata.uid ?? '') ?? shown
    if (address !== undefined) clients.set(address, metadata.namespace ?? '')
  }
  return clients
}

/** The answer to a name outside the cluster's domain, if it is a Service in the client's namespace. */
export function answerShortName(
  view: ZoneView,
  { name, type }: { readonly name: string; readonly type: string },
  client: string,
): Extract<ZoneAnswer, { kind: 'found' }> | undefined {
  const namespace = view.namespaceOfClient?.(client)
  if (namespace === undefined || name === '.') return undefined
  const result = answer(view, { name: `${name}.${namespace}.svc.${view.domain}`, type })
  if (result.kind !== 'found') return undefined
  return { ...result, records: result.records.map((record) => ({ ...record, name })) }
}
