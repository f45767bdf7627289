// What a backup says about the cluster that made it: where that responds if it still runs, and what its successor has
// to take over. Pure.
import type { Origin } from '../../base/restoring/status.ts'
import { shellWord } from '../../base/findings/shell-word.ts'
import { someOf } from '../../base/many.ts'
import type { ConfigMap, Endpoints, Node } from '../../objects/generated/core-v1.ts'
import type { Ingress } from '../../objects/generated/networking-v1.ts'
import type { RoleBinding } from '../../objects/generated/rbac-v1.ts'
import { withoutGuests } from '../../objects/guest-nodes.ts'
import { internalAddress } from '../../objects/node-address.ts'
import { projectRole } from '../../objects/team/grants.ts'
import { kubeconfigUserAnnotation } from '../../objects/team/settings.ts'
import { dnsKey, readDnsStatus } from '../../public-dns/model/status.ts'
import type { Backup } from '../file/types.ts'
import { typed } from './volumes.ts'

const defaultApiPort = 6443
/** A firewall may hide the API, but not the sites. */
const httpsPort = 443
const maxAddresses = 32

function objectsAt<T>({ entries }: Backup, prefix: string): readonly T[] {
  const found = entries.filter(({ key }) => key.startsWith(`/registry/${prefix}`))
  return found.flatMap(({ object }) => (object === undefined ? [] : [typed<T>(object)]))
}

/** An address in the tunnel means nothing in another cluster. */
function outerAddresses(node: Node): readonly string[] {
  const external = node.status?.addresses?.filter(({ type }) => type === 'ExternalIP') ?? []
  return external.length > 0 ? external.map(({ address }) => address) : [internalAddress(node) ?? []].flat()
}

function endpointsIn(backup: Backup): readonly string[] {
  const [api] = objectsAt<Endpoints>(backup, 'core/endpoints/default/kubernetes')
  const apiPort = api?.subsets?.[0]?.ports?.[0]?.port ?? defaultApiPort
  const addresses = new Set(withoutGuests(objectsAt<Node>(backup, 'core/nodes/')).flatMap(outerAddresses))
  return [...addresses]
    .slice(0, maxAddresses)
    .flatMap((address) => [`${address}:${apiPort}`, `${address}:${httpsPort}`])
}

/** Backups have no personal kubeconfigs, but they have the role bindings of each. */
function kubeconfigTasks(backup: Backup): readonly string[] {
  const bindings = ['clusterrolebindings', 'rolebindings'].flatMap((resource) =>
    objectsAt<RoleBinding>(backup, `rbac.authorization.k8s.io/${resource}/`),
  )
  return [...Map.groupBy(bindings, ({ metadata }) => metadata.name).values()].flatMap((same) => {
    const [first] = same
    const user = first?.metadata.annotations?.[kubeconfigUserAnnotation]
    if (first === undefined || user === undefined) return []
    const namespaces = same.flatMap(({ metadata }) => metadata.namespace ?? [])
    const scope = namespaces.length === 0 ? '' : ` --namespace ${namespaces.join(',')}`
    const role = first.roleRef.name
    const isOfProject = role === projectRole && namespaces.length === 1
    const flags = isOfProject ? `--project ${namespaces[0]}` : `--role ${shellWord(role)}${scope}`
    return `${user} needs a new kubeconfig: shoal user add ${shellWord(user)} ${flags}`
  })
}

function dnsTasks(backup: Backup, managed: readonly string[]): readonly string[] {
  const rules = objectsAt<Ingress>(backup, 'networking.k8s.io/ingresses/').flatMap(({ spec }) => spec?.rules ?? [])
  const manual = new Set(rules.flatMap(({ host }) => host ?? [])).difference(new Set(managed))
  return manual.size === 0 ? [] : [`At your DNS provider, point these hosts to this cluster: ${someOf([...manual])}`]
}

/** A cluster that restores only a part of the backup takes nothing over. */
export function originOf(backup: Backup, isWhole: boolean): Origin {
  const whereabouts = { made: backup.head.made, endpoints: endpointsIn(backup) }
  if (!isWhole) return { ...whereabouts, hosts: [], tasks: [] }
  const entries = readDnsStatus(objectsAt<ConfigMap>(backup, `core/configmaps/${dnsKey}`)[0])?.hosts ?? []
  const hosts = entries
    .filter(({ state, unusedSinceMs }) => state === 'managed' && unusedSinceMs === undefined)
    .map(({ host }) => host)
  return { ...whereabouts, hosts, tasks: [...dnsTasks(backup, hosts), ...new Set(kubeconfigTasks(backup))] }
}

/** The origin of a rehearsal into which one more backup is restored. */
export const mergedOrigin = (first: Origin, next: Origin): Origin => ({
  made: first.made > next.made ? first.made : next.made,
  endpoints: [...new Set([...first.endpoints, ...next.endpoints])],
  hosts: [...new Set([...first.hosts, ...next.hosts])],
  tasks: [...new Set([...first.tasks, ...next.tasks])],
})
