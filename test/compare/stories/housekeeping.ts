// Stories of what looks after all kinds: garbage collection, the deletion of namespaces, quotas and service accounts;
// and of disruption budgets and autoscalers.
import {
  clusterRoles,
  configMaps,
  deployments,
  horizontalPodAutoscalers,
  namespaces,
  podDisruptionBudgets,
  pods,
  replicaSets,
  resourceQuotas,
  secrets,
  serviceAccounts,
  services,
} from '../../../node/client/resource-types.ts'
import type { ConfigMap } from '../../../node/objects/generated/core-v1.ts'
import { deployed } from './deployments.ts'
import type { Seen, Story } from './stage.ts'
import { all, count, oneActive, pod, podsAre, says, selector, some, told } from './words.ts'

const held = ['example.com/held']
const released = { metadata: { finalizers: null } }

/** A ConfigMap that belongs to others. */
const ownedBy =
  (name: string, owners: readonly string[]) =>
  (seen: Seen): ConfigMap => {
    const uidOf = (owner: string): string =>
      seen(configMaps).find(({ metadata }) => metadata.name === owner)?.metadata.uid ?? ''
    const ownerReferences = owners.map((owner) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: owner,
      uid: uidOf(owner),
    }))
    return { metadata: { name, ownerReferences } }
  }

const allows = (disruptions: number) =>
  some(podDisruptionBudgets, ({ status }) => status?.disruptionsAllowed === disruptions && status.expectedPods > 0)
const uses = (resource: string, amount: string) =>
  some(resourceQuotas, ({ status }) => status?.used?.[resource] === amount)
const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }

export const housekeepingStories: readonly Story[] = [
  {
    name: 'garbage-background',
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.delete(deployments, 'web')
      await stage.until('what it owned follows', count(replicaSets, 0), podsAre({ ending: 1 }))
    },
  },
  {
    name: 'garbage-foreground',
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.delete(deployments, 'web', { propagationPolicy: 'Foreground' })
      await stage.until('the owners wait for the Pod', count(replicaSets, 1), podsAre({ ending: 1 }))
      await stage.endPods()
      await stage.until('then they go', count(replicaSets, 0), count(deployments, 0))
    },
  },
  {
    name: 'garbage-orphan',
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.delete(deployments, 'web', { propagationPolicy: 'Orphan' })
      await stage.until('its ReplicaSet stays', count(deployments, 0), podsAre({ ready: 1 }))
    },
  },
  {
    name: 'garbage-two-owners',
    play: async (stage) => {
      for (const name of ['first', 'second']) await stage.create(configMaps, { metadata: { name } })
      await stage.create(configMaps, ownedBy('child', ['first', 'second']))
      await stage.delete(configMaps, 'first')
      await stage.until(
        'one owner is enough',
        some(configMaps, ({ metadata }) => metadata.ownerReferences?.length === 1),
      )
      await stage.delete(configMaps, 'second')
      await stage.until('it goes with the last', count(configMaps, 1))
    },
  },
  {
    name: 'garbage-dangling',
    play: async (stage) => {
      const absent = { apiVersion: 'v1', kind: 'ConfigMap', name: 'never', uid: '00000000-0000-0000-0000-000000000043' }
      await stage.create(configMaps, { metadata: { name: 'child', finalizers: held, ownerReferences: [absent] } })
      await stage.until(
        'an object of an absent owner is deleted',
        some(configMaps, ({ metadata }) => metadata.deletionTimestamp !== undefined),
      )
      await stage.patch(configMaps, 'child', released)
      await stage.until('it is gone', count(configMaps, 1))
    },
  },
  {
    name: 'role-aggregation',
    play: async (stage) => {
      const part = { [`example.com/${stage.namespace}`]: 'yes' }
      const aggregationRule = { clusterRoleSelectors: [{ matchLabels: part }] }
      await stage.create(clusterRoles, { metadata: { name: `${stage.namespace}-whole` }, aggregationRule })
      const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }]
      await stage.create(clusterRoles, { metadata: { name: `${stage.namespace}-part`, labels: part }, rules })
      await stage.until('the rules of the part are in the whole', (seen) =>
        seen(clusterRoles).every((role) => role.rules?.length === 1),
      )
    },
  },
  {
    name: 'namespace-deletion',
    isSlow: true,
    play: async (stage) => {
      await stage.create(configMaps, { metadata: { name: 'plain' } })
      await stage.create(secrets, { metadata: { name: 'held', finalizers: held } })
      await stage.create(pods, pod('last', { terminationGracePeriodSeconds: 2 }))
      await stage.until('a Pod runs', podsAre({ starting: 1 }))
      await stage.delete(namespaces, all)
      await stage.until(
        'Pods go before everything else',
        podsAre({ ending: 1 }),
        says(namespaces, 'NamespaceDeletionContentFailure'),
        count(configMaps, 2),
      )
      await stage.endPods()
      await stage.until('a finalizer holds the rest', count(configMaps, 0), says(namespaces, 'SomeFinalizersRemain'))
      await stage.patch(secrets, 'held', released)
      await stage.until('the namespace is gone', count(namespaces, 0))
    },
  },
  {
    name: 'quota',
    play: async (stage) => {
      const hard = {
        pods: '3',
        'requests.cpu': '1',
        'limits.memory': '1Gi',
        services: '2',
        'count/deployments.apps': '1',
        configmaps: '5',
      }
      await stage.create(resourceQuotas, { metadata: { name: 'all' }, spec: { hard } })
      await stage.create(resourceQuotas, {
        metadata: { name: 'lasting' },
        spec: { hard: { pods: '3' }, scopes: ['NotTerminating'] },
      })
      await stage.until('what is there is counted', uses('configmaps', '1'))
      const containers = [
        { name: 'main', image: 'one', resources: { requests: { cpu: '250m' }, limits: { memory: '100Mi' } } },
      ]
      await stage.create(pods, pod('lasting', { containers }))
      await stage.create(pods, pod('brief', { containers, activeDeadlineSeconds: 600 }))
      await stage.create(services, { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } })
      await stage.until('new objects are counted', uses('requests.cpu', '500m'), podsAre({ starting: 2 }))
      await stage.report('lasting', { exitCode: 0 })
      await stage.delete(services, 'web')
      await stage.until('what has ended is not', uses('requests.cpu', '250m'), uses('services', '0'))
    },
  },
  {
    name: 'service-account',
    play: async (stage) => {
      await stage.delete(serviceAccounts, 'default')
      await stage.patch(configMaps, 'kube-root-ca.crt', { data: { 'ca.crt': 'spoilt' } })
      await stage.until(
        'both are put right',
        count(serviceAccounts, 1),
        some(configMaps, ({ data }) => data?.['ca.crt'] !== 'spoilt'),
      )
      await stage.create(serviceAccounts, { metadata: { name: 'robot' } })
      const annotations = { 'kubernetes.io/service-account.name': 'robot' }
      await stage.create(secrets, {
        metadata: { name: 'token', annotations },
        type: 'kubernetes.io/service-account-token',
      })
      await stage.until(
        'a Secret gets its token',
        some(secrets, ({ data }) => data?.['token'] !== undefined),
      )
      await stage.delete(serviceAccounts, 'robot')
      await stage.until('and goes with its account', count(secrets, 0))
    },
  },
  {
    name: 'disruption-budget',
    play: async (stage) => {
      await deployed(stage, 2)
      await stage.create(podDisruptionBudgets, { metadata: { name: 'web' }, spec: { selector, maxUnavailable: '50%' } })
      await stage.until('one Pod may go', allows(1))
      await stage.evict(oneActive)
      await stage.until('then none', allows(0), podsAre({ ready: 1, starting: 1, ending: 1 }))
      await stage.evict((objects) => oneActive(objects.filter(({ status }) => status?.phase === 'Running')))
      await stage.patch(podDisruptionBudgets, 'web', { spec: { maxUnavailable: null, minAvailable: 0 } })
      await stage.until('the budget follows its spec', allows(1))
    },
  },
  {
    name: 'disruption-unmanaged',
    play: async (stage) => {
      await stage.create(podDisruptionBudgets, { metadata: { name: 'web' }, spec: { selector, maxUnavailable: 1 } })
      await stage.until('it finds no Pods', told('NoPods'))
      await stage.create(pods, pod('alone'))
      await stage.until('a Pod without an owner starts', podsAre({ starting: 1 }))
      await stage.report('alone', 'ready')
      await stage.until('it is ready', podsAre({ ready: 1 }))
      await stage.patch(podDisruptionBudgets, 'web', { spec: { maxUnavailable: null, minAvailable: 0 } })
      await stage.until('a number counts it', allows(1))
      await stage.report('alone', { exitCode: 0 })
      await stage.until(
        'it has ended',
        some(podDisruptionBudgets, ({ status }) => status?.currentHealthy === 0),
      )
    },
  },
  {
    name: 'autoscaler-without-target',
    isSlow: true,
    play: async (stage) => {
      await stage.create(horizontalPodAutoscalers, {
        metadata: { name: 'web' },
        spec: { scaleTargetRef, maxReplicas: 3 },
      })
      await stage.until('it says so', says(horizontalPodAutoscalers, 'FailedGetScale'))
    },
  },
  {
    name: 'autoscaler-at-zero',
    isSlow: true,
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.patch(deployments, 'web', { spec: { replicas: 0 } })
      await stage.create(horizontalPodAutoscalers, {
        metadata: { name: 'web' },
        spec: { scaleTargetRef, maxReplicas: 3 },
      })
      await stage.until('it leaves the target alone', says(horizontalPodAutoscalers, 'ScalingDisabled'))
    },
  },
  {
    name: 'autoscaler-bounds',
    isSlow: true,
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.create(horizontalPodAutoscalers, {
        metadata: { name: 'web' },
        spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 3 },
      })
      await stage.until(
        'it raises the target to its least size',
        podsAre({ ready: 1, starting: 1 }),
        says(horizontalPodAutoscalers, 'FailedGetResourceMetric'),
      )
    },
  },
]
