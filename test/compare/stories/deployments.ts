// Stories of Deployments, ReplicaSets and replication controllers.
import {
  deployments,
  pods,
  replicaSets,
  replicationControllers,
  resourceQuotas,
} from '../../../node/client/resource-types.ts'
import type { DeploymentSpec } from '../../../node/objects/generated/apps-v1.ts'
import type { Stage, Story } from './stage.ts'
import {
  all,
  count,
  labels,
  oneActive,
  pod,
  podsAre,
  says,
  selector,
  some,
  starting,
  template,
  withImage,
} from './words.ts'

/** A Deployment `web` whose Pods are ready. */
export async function deployed(stage: Stage, replicas: number, more: Partial<DeploymentSpec> = {}): Promise<void> {
  const metadata = { name: 'web', labels: { tier: 'front' }, annotations: { 'kubernetes.io/change-cause': 'first' } }
  await stage.create(deployments, { metadata, spec: { replicas, selector, template: template(), ...more } })
  await stage.until('the Pods are made', podsAre({ starting: replicas }))
  await stage.report(starting, 'ready')
  await stage.until('it is rolled out', podsAre({ ready: replicas }), says(deployments, 'NewReplicaSetAvailable'))
}

/** Plays the kubelet in a rollout of one replica. */
async function replaced(stage: Stage, image: string): Promise<void> {
  await stage.until(`a Pod of ${image} is made`, podsAre({ ready: 1, starting: 1 }))
  await stage.report(starting, 'ready')
  await stage.until(`the Pod before ${image} ends`, podsAre({ ready: 1, ending: 1 }))
  await stage.endPods()
  await stage.until(`${image} is rolled out`, podsAre({ ready: 1 }), says(deployments, 'NewReplicaSetAvailable'))
}

export const deploymentStories: readonly Story[] = [
  {
    name: 'deployment-rollout',
    play: async (stage) => {
      await deployed(stage, 2)
      await stage.patch(deployments, 'web', withImage('two'))
      await stage.until('one Pod surges', podsAre({ ready: 2, starting: 1 }))
      await stage.report(starting, 'ready')
      await stage.until('the second follows', podsAre({ ready: 2, starting: 1, ending: 1 }))
      await stage.report(starting, 'ready')
      await stage.until('the old ones end', podsAre({ ready: 2, ending: 2 }))
      await stage.endPods()
      await stage.until('it is rolled out', podsAre({ ready: 2 }))
    },
  },
  {
    name: 'deployment-rollback',
    play: async (stage) => {
      await deployed(stage, 1, { revisionHistoryLimit: 1 })
      for (const image of ['two', 'one', 'three']) {
        await stage.patch(deployments, 'web', withImage(image))
        await replaced(stage, image)
      }
      await stage.until('the oldest revision is forgotten', count(replicaSets, 2))
    },
  },
  {
    name: 'deployment-pause',
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.patch(deployments, 'web', { spec: { paused: true } })
      await stage.until('it is paused', says(deployments, 'DeploymentPaused'))
      await stage.patch(deployments, 'web', withImage('two'))
      await stage.until(
        'the template waits',
        some(deployments, ({ status }) => status?.observedGeneration === 3),
      )
      await stage.patch(deployments, 'web', { spec: { paused: false } })
      await replaced(stage, 'two')
    },
  },
  {
    name: 'deployment-scale',
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.patch(deployments, 'web', { spec: { replicas: 3 } }, 'scale')
      await stage.until('it grows', podsAre({ ready: 1, starting: 2 }))
      await stage.patch(deployments, 'web', { spec: { replicas: 1 } })
      await stage.until('those that are not ready go first', podsAre({ ready: 1, ending: 2 }))
      await stage.endPods()
      await stage.patch(deployments, 'web', { spec: { replicas: 0 } })
      await stage.until('the last one ends', podsAre({ ending: 1 }))
    },
  },
  {
    name: 'deployment-proportion',
    play: async (stage) => {
      await deployed(stage, 3, { strategy: { rollingUpdate: { maxSurge: 2, maxUnavailable: 0 } } })
      await stage.patch(deployments, 'web', withImage('two'))
      await stage.until('the rollout is stuck', podsAre({ ready: 3, starting: 2 }))
      await stage.patch(deployments, 'web', { spec: { replicas: 6 } })
      await stage.until('both ReplicaSets grow', podsAre({ ready: 3, starting: 5 }))
    },
  },
  {
    name: 'deployment-deadline',
    play: async (stage) => {
      await stage.create(deployments, {
        metadata: { name: 'web' },
        spec: { selector, template: template(), progressDeadlineSeconds: 2 },
      })
      await stage.until(
        'the deadline has passed',
        podsAre({ starting: 1 }),
        says(deployments, 'ProgressDeadlineExceeded'),
      )
      await stage.report(starting, 'ready')
      await stage.until('it succeeds after all', says(deployments, 'NewReplicaSetAvailable'))
    },
  },
  {
    name: 'deployment-recreate',
    play: async (stage) => {
      await deployed(stage, 2, { strategy: { type: 'Recreate' } })
      await stage.patch(deployments, 'web', withImage('two'))
      await stage.until('the old Pods end first', podsAre({ ending: 2 }))
      await stage.endPods()
      await stage.until('then the new ones are made', podsAre({ starting: 2 }))
      await stage.report(starting, 'ready')
      await stage.until('it is rolled out', says(deployments, 'NewReplicaSetAvailable'))
    },
  },
  {
    name: 'deployment-adoption',
    play: async (stage) => {
      const annotations = { 'deployment.kubernetes.io/revision': '3546343826724305832' }
      await stage.create(replicaSets, {
        metadata: { name: 'old', labels, annotations },
        spec: { selector, template: template() },
      })
      await stage.until('the ReplicaSet has a Pod', podsAre({ starting: 1 }))
      await stage.report(starting, 'ready')
      await stage.until(
        'it is available',
        some(replicaSets, ({ status }) => status?.availableReplicas === 1),
      )
      await stage.create(deployments, { metadata: { name: 'web' }, spec: { selector, template: template('two') } })
      await replaced(stage, 'two')
    },
  },
  {
    name: 'deployment-min-ready',
    play: async (stage) => {
      await deployed(stage, 1, { minReadySeconds: 2 })
      await stage.patch(deployments, 'web', {
        metadata: { annotations: { note: 'later' } },
        spec: { minReadySeconds: 1 },
      })
      await stage.until(
        'its ReplicaSet follows',
        some(replicaSets, ({ spec }) => spec?.minReadySeconds === 1),
      )
      await stage.report(all, 'unready')
      await stage.until('it is not available', says(deployments, 'MinimumReplicasUnavailable'))
    },
  },
  {
    name: 'deployment-over-quota',
    play: async (stage) => {
      await stage.create(resourceQuotas, { metadata: { name: 'none' }, spec: { hard: { pods: '0' } } })
      await stage.until(
        'the quota counts',
        some(resourceQuotas, ({ status }) => status?.used !== undefined),
      )
      await stage.create(deployments, { metadata: { name: 'web' }, spec: { selector, template: template() } })
      await stage.until('it says why there is no Pod', says(deployments, 'FailedCreate'))
    },
  },
  {
    name: 'deployment-born-paused',
    play: async (stage) => {
      await stage.create(deployments, {
        metadata: { name: 'web' },
        spec: { replicas: 0, paused: true, selector, template: template() },
      })
      await stage.until('nothing is made', says(deployments, 'DeploymentPaused'))
      await stage.patch(deployments, 'web', { spec: { paused: false } })
      await stage.until('an empty ReplicaSet is', count(replicaSets, 1), says(deployments, 'NewReplicaSetAvailable'))
    },
  },
  {
    name: 'deployment-rollover',
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.patch(deployments, 'web', withImage('broken'))
      await stage.until('the rollout is stuck', podsAre({ ready: 1, starting: 1 }))
      await stage.patch(deployments, 'web', withImage('mended'))
      await stage.until('the next one gives it up', podsAre({ ready: 1, starting: 1, ending: 1 }))
    },
  },
  {
    name: 'deployment-made-anew',
    play: async (stage) => {
      await deployed(stage, 1)
      await stage.delete(deployments, 'web', { propagationPolicy: 'Orphan' })
      await stage.until('its ReplicaSet is alone', count(deployments, 0))
      await stage.create(deployments, { metadata: { name: 'web' }, spec: { selector, template: template() } })
      await stage.until(
        'its namesake takes it over',
        says(deployments, 'NewReplicaSetAvailable'),
        count(replicaSets, 1),
      )
      await stage.delete(replicaSets, all)
      await stage.until('a ReplicaSet that goes comes back', podsAre({ starting: 1, ending: 1 }))
    },
  },
  {
    name: 'replicaset',
    play: async (stage) => {
      await stage.create(pods, pod('stray'))
      await stage.until('a Pod is there before', podsAre({ starting: 1 }))
      await stage.create(replicaSets, {
        metadata: { name: 'web' },
        spec: { replicas: 2, selector, template: template() },
      })
      await stage.until('it adopts one Pod and makes one', podsAre({ starting: 2 }))
      await stage.patch(pods, 'stray', { metadata: { labels: { app: 'other' } } })
      await stage.until('it lets go of what it no longer selects', podsAre({ starting: 3 }))
      await stage.delete(pods, 'stray', { gracePeriodSeconds: 0 })
      await stage.until('that one is gone', count(pods, 2))
      await stage.report(oneActive, { exitCode: 1 })
      await stage.until('a failed Pod is replaced', count(pods, 3), podsAre({ starting: 2 }))
    },
  },
  {
    name: 'replication-controller',
    play: async (stage) => {
      await stage.create(replicationControllers, {
        metadata: { name: 'web' },
        spec: { replicas: 2, template: template() },
      })
      await stage.until('the Pods are made', podsAre({ starting: 2 }))
      await stage.report(oneActive, 'ready')
      await stage.until('one is ready', podsAre({ starting: 1, ready: 1 }))
      await stage.patch(replicationControllers, 'web', { spec: { replicas: 1 } }, 'scale')
      await stage.until('the other ends', podsAre({ ready: 1, ending: 1 }))
    },
  },
]
