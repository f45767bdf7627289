// What is in trouble in a namespace, or which objects keep one from being deleted; and the same of the whole cluster.
// Pure.
// Source: Kubernetes API reference, NamespaceStatus: its conditions name kinds and finalizers, but no objects.
import { broken, waiting } from '../base/findings/finding.ts'
import type { Namespace } from '../objects/generated/core-v1.ts'
import { hasLasted, leadingTo, subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { whyClaim } from './claim.ts'
import { whyAny } from './deletion.ts'
import { whyExceptions } from './exceptions.ts'
import { fullResource, kinds } from './kinds.ts'
import type { Kind } from './kinds.ts'
import { longestDeletionMs, mostListed } from './limits.ts'
import { whyNode } from './node.ts'
import { whyPod } from './pod.ts'
import { whyPublicDns } from './network/public-dns.ts'
import { answersOf, type Check, checksIn, withoutRepeats } from './troubles.ts'
import { counted, forHowLong, listed } from './words.ts'
import type { World } from './world.ts'

const messageOf = ({ status }: Namespace, type: string): string | undefined =>
  status?.conditions?.find((one) => one.type === type && one.status === 'True')?.message

/** The objects of a kind that are left, each with what holds it. */
function leftOf(kind: Kind, namespace: string, world: World): readonly Answer[] {
  const first = <T>(all: readonly T[] | undefined): readonly T[] => (all ?? []).slice(0, mostListed)
  if (fullResource(kind) === kinds.pods.resource)
    return first(world.list(kinds.pods, namespace)).map((pod) => whyPod(pod, world))
  if (fullResource(kind) === kinds.claims.resource)
    return first(world.list(kinds.claims, namespace)).map((claim) => whyClaim(claim, world))
  return first(world.list(kind, namespace)).map((item) => whyAny(kind, item, world))
}

function deletionCauses(namespace: Namespace, world: World): readonly Cause[] {
  const { name = '', deletionTimestamp } = namespace.metadata
  const cause = hasLasted(deletionTimestamp, longestDeletionMs, world.nowMs) ? broken : waiting
  const deleting = `It has been Terminating${forHowLong(deletionTimestamp, world.nowMs)}`
  const remaining = [
    ...(messageOf(namespace, 'NamespaceContentRemaining') ?? '').matchAll(/(\S+) has (\d+) resource instances/g),
  ]
  const causes: Cause[] = []
  if (remaining.length > 0) {
    const resources = remaining.map(([, resource = '']) => resource)
    const behind = resources
      .flatMap((resource) => world.kindOf(resource) ?? [])
      .flatMap((kind) => leftOf(kind, name, world))
    const count = remaining.reduce((sum, [, , objects]) => sum + Number(objects), 0)
    const left = `${counted(count, 'object')} (${listed(resources)})`
    const figures = behind.length > 0 ? [] : [messageOf(namespace, 'NamespaceFinalizersRemaining') ?? []].flat()
    causes.push({ ...cause('namespace-terminating', `${deleting}, and waits for ${left}`), figures, behind })
  }
  const unknown = messageOf(namespace, 'NamespaceDeletionDiscoveryFailure')
  if (unknown !== undefined)
    causes.push(
      cause(
        'namespace-terminating',
        `${deleting}, and not all kinds can be listed: ${unknown}`,
        '`kubectl get apiservices` shows the one that is not available: fix or delete it.',
      ),
    )
  const refused = messageOf(namespace, 'NamespaceDeletionContentFailure')
  if (refused !== undefined)
    causes.push(
      cause('namespace-terminating', `${deleting}. ${refused}`, 'Check whether a webhook refuses the deletion.'),
    )
  causes.push(...whyAny(kinds.namespaces, namespace, world).causes)
  return causes.length > 0 ? causes : [cause('namespace-terminating', deleting)]
}

/** What is in trouble in a namespace, of which only the name is needed. */
export function whyContent(name: string, world: World): Answer {
  const survey = world.surveying([name])
  const troubles = withoutRepeats(answersOf(checksIn(survey)))
  const causes =
    troubles.length === 0
      ? []
      : [
          leadingTo(
            'namespace-failing',
            `${counted(troubles.length, 'object')} in it ${troubles.length === 1 ? 'is' : 'are'} unhealthy`,
            troubles,
          ),
        ]
  const pods = survey.list(kinds.pods, name)
  const well =
    pods === undefined
      ? 'You may not read the Pods in it.'
      : `Nothing in it is in trouble (${counted(pods.length, 'Pod')}).`
  return { subject: { kind: kinds.namespaces, namespace: '', name }, causes, well }
}

/** A namespace. */
export function whyNamespace(namespace: Namespace, world: World): Answer {
  if (namespace.metadata.deletionTimestamp === undefined) return whyContent(namespace.metadata.name ?? '', world)
  return { subject: subjectOf(kinds.namespaces, namespace), causes: deletionCauses(namespace, world), well: '' }
}

/** The checks of everything in these namespaces, with an empty name for all, and of the Nodes. */
export function allChecks(namespaces: readonly string[], world: World): readonly Check[] {
  const survey = world.surveying(namespaces)
  const isMeant = (name = ''): boolean => namespaces.includes('') || namespaces.includes(name)
  const ending = (survey.list(kinds.namespaces) ?? []).filter(
    ({ metadata }) => metadata.deletionTimestamp !== undefined && isMeant(metadata.name),
  )
  // What is in a namespace that ends is meant to fail.
  const stays = ({ subject }: Answer): boolean => !ending.some(({ metadata }) => metadata.name === subject.namespace)
  return [
    () => whyExceptions(survey),
    () => (survey.list(kinds.nodes) ?? []).map((node) => whyNode(node, survey)),
    () => whyPublicDns(survey),
    ...ending.map((namespace) => () => [whyNamespace(namespace, world)]),
    ...checksIn(survey).map((check) => () => check().filter(stays)),
  ]
}

/** All that these checks find not to be well. */
export const whyAll = (namespaces: readonly string[], world: World): readonly Answer[] =>
  withoutRepeats(answersOf(allChecks(namespaces, world)))
