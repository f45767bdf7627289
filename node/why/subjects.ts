// The kinds that can be asked about, each with its names and its explanation. To explain another kind is to add a line
// here. Pure.
import type { Answer, Subject } from './answer.ts'
import { whyClaim } from './claim.ts'
import { whyAny } from './deletion.ts'
import { withExceptions } from './exceptions.ts'
import { routeKinds, whyGateway, whyRoute } from './gateway.ts'
import { whyIngress } from './ingress.ts'
import { fullResource, kinds } from './kinds.ts'
import type { Item, Kind } from './kinds.ts'
import { whyContent, whyNamespace } from './namespace.ts'
import { whyNodeWithLoad } from './node.ts'
import { whyPod } from './pod.ts'
import { whyService } from './service.ts'
import { whyVolume } from './set-aside.ts'
import { whyCronJob, whyDaemonSet, whyDeployment, whyJob, whyReplicaSet, whyStatefulSet } from './workload.ts'
import type { Found, World } from './world.ts'

interface Explained {
  readonly kind: Kind
  /** Besides the kind and its resource. */
  readonly names: readonly string[]
  readonly why: (namespace: string, name: string, world: World) => Found<Answer>
}

function explained<T extends Item>(
  kind: Kind<T>,
  why: (item: T, world: World) => Answer,
  ...names: readonly string[]
): Explained {
  return {
    kind,
    names,
    why: (namespace, name, world) => {
      const found = world.get(kind, namespace, name)
      return typeof found === 'string' ? found : withExceptions(why(found, world), found, world)
    },
  }
}

/** Of most kinds it is only known what keeps an object from being deleted. */
const plain = (kind: Kind, ...names: readonly string[]): Explained =>
  explained(kind, (item, world) => whyAny(kind, item, world), ...names)

const namespaces: Explained = {
  kind: kinds.namespaces,
  names: ['ns'],
  why: (_, name, world) => {
    const found = world.get(kinds.namespaces, '', name)
    if (typeof found !== 'string') return whyNamespace(found, world)
    // Rights in a namespace need not include the namespace itself.
    return found === 'hidden' && world.list(kinds.pods, name) !== undefined ? whyContent(name, world) : found
  },
}

const all: readonly Explained[] = [
  explained(kinds.pods, whyPod, 'po'),
  explained(kinds.deployments, whyDeployment, 'deploy'),
  explained(kinds.statefulSets, whyStatefulSet, 'sts'),
  explained(kinds.daemonSets, whyDaemonSet, 'ds'),
  explained(kinds.replicaSets, whyReplicaSet, 'rs'),
  explained(kinds.jobs, whyJob),
  explained(kinds.cronJobs, whyCronJob, 'cj'),
  explained(kinds.services, whyService, 'svc'),
  explained(kinds.ingresses, whyIngress, 'ing'),
  explained(kinds.gateways, whyGateway, 'gtw'),
  explained(kinds.listenerSets, whyGateway),
  ...routeKinds.map((kind) =>
    explained(kind, (route, world) => whyRoute(kind, route, world), ...(kind === kinds.httpRoutes ? ['route'] : [])),
  ),
  explained(kinds.claims, whyClaim, 'pvc', 'claim'),
  explained(kinds.nodes, whyNodeWithLoad, 'no'),
  namespaces,
  explained(kinds.volumes, whyVolume, 'pv'),
  plain(kinds.configMaps, 'cm'),
  plain(kinds.secrets),
]

/** The kind that a word means, as kubectl takes it: `Deployment`, `deployments.apps`, `deploy`. */
export function kindNamed(word: string): Kind | undefined {
  const [wanted = ''] = word.toLowerCase().split('.')
  return all.find(({ kind, names }) => [kind.kind.toLowerCase(), kind.resource, ...names].includes(wanted))?.kind
}

/** Whether the objects of one of these kinds are in namespaces. */
export const isNamespaced = (kind: Kind): boolean =>
  kind !== kinds.nodes && kind !== kinds.namespaces && kind !== kinds.volumes

/** The answer about an object of any kind. */
export function why({ kind, namespace, name }: Subject, world: World): Found<Answer> {
  const known = all.find((one) => fullResource(one.kind) === fullResource(kind)) ?? plain(kind)
  return known.why(namespace, name, world)
}
