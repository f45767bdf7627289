// Answers `api` with a service of another project, if the client shares a Compose network with it, as Docker does. Pods
// and Services name their networks by the same labels. Pure.
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { sharedNetworkPrefix } from '../../objects/pods/projects.ts'
import { serviceNameOf } from '../../objects/services/dns-names.ts'
import { answer, type ZoneAnswer, type ZoneView } from './zone.ts'

/** The labels of the networks that the object is on. */
export const networksOf = ({ labels = {} }: ObjectMeta): readonly string[] =>
  Object.keys(labels).filter((label) => label.startsWith(sharedNetworkPrefix))

/** The networks of those clients that have any, by their address. */
export const clientNetworks = (clients: ReadonlyMap<string, Pod>): ReadonlyMap<string, readonly string[]> =>
  new Map(
    [...clients]
      .map(([address, { metadata }]) => [address, networksOf(metadata)] as const)
      .filter(([, networks]) => networks.length > 0),
  )

/**
 * The answer to a name that the client's own namespace lacks. It also takes the name with the first domain of the
 * search list, since a wildcard record in a later one would answer before the plain name is asked for.
 */
export function answerSharedName(
  view: ZoneView,
  { name, type }: { readonly name: string; readonly type: string },
  client: string,
): Extract<ZoneAnswer, { kind: 'found' }> | undefined {
  const networks = view.networksOfClient?.(client)
  if (networks === undefined) return undefined
  const searched = `.${view.namespaceOfClient?.(client)}.svc.${view.domain}`
  const asked = name.toLowerCase()
  const short = asked.endsWith(searched) ? asked.slice(0, -searched.length) : asked
  const result = (view.sharedServices?.(serviceNameOf(short)) ?? [])
    .filter(({ metadata }) => networksOf(metadata).some((network) => networks.includes(network)))
    .map(({ metadata }) => metadata.namespace ?? '')
    .toSorted()
    .map((namespace) => answer(view, { name: `${short}.${namespace}.svc.${view.domain}`, type }))
    .find((one) => one.kind === 'found')
  return result && { ...result, records: result.records.map((record) => ({ ...record, name })) }
}
