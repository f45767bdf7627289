// Stories of StatefulSets and DaemonSets, which keep their history in ControllerRevisions.
import {
  controllerRevisions,
  daemonSets,
  persistentVolumeClaims,
  pods,
  statefulSets,
} from '../../../node/client/resource-types.ts'
import type { DaemonSetSpec, StatefulSetSpec } from '../../../node/objects/generated/apps-v1.ts'
import type { Stage, Story } from './stage.ts'
import { count, pod, podsAre, selector, some, starting, template, told, withImage } from './words.ts'

/** A StatefulSet `db` whose Pods are ready. */
async function statefulSet(stage: Stage, replicas: number, more: Partial<StatefulSetSpec> = {}): Promise<void> {
  await stage.create(statefulSets, {
    metadata: { name: 'db' },
    spec: { replicas, serviceName: 'db', selector, template: template(), ...more },
  })
  const atOnce = more.podManagementPolicy === 'Parallel' ? replicas : 1
  for (let ready = 0; ready < replicas; ready += atOnce) {
    await stage.until(`Pod ${ready} is made`, podsAre({ ready, starting: atOnce }))
    await stage.report(starting, 'ready')
  }
  await stage.until('all are ready', podsAre({ ready: replicas }))
}

/** Plays the kubelet while one Pod is replaced, and `others` stay ready. */
async function replaced(stage: Stage, what: string, others: number): Promise<void> {
  await stage.until(`${what} ends`, podsAre({ ready: others, ending: 1 }))
  await stage.endPods()
  await stage.until(`${what} is back`, podsAre({ ready: others, starting: 1 }))
  await stage.report(starting, 'ready')
}

/** A DaemonSet `agent` whose Pod on the first Node is ready. */
async function daemonSet(stage: Stage, more: Partial<DaemonSetSpec> = {}): Promise<void> {
  await stage.create(daemonSets, {
    metadata: { name: 'agent', annotations: { note: 'first' } },
    spec: { selector, template: template(), ...more },
  })
  await stage.until('its Pod is made', podsAre({ starting: 1 }))
  await stage.report(starting, 'ready')
  await stage.until('it is ready', podsAre({ ready: 1 }))
}

const claimTemplate = {
  metadata: { name: 'data' },
  spec: { storageClassName: '', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '900Ti' } } },
}

export const statefulAndDaemonSetStories: readonly Story[] = [
  {
    name: 'statefulset-update',
    play: async (stage) => {
      await statefulSet(stage, 2, { updateStrategy: { rollingUpdate: { partition: 1 } } })
      await stage.patch(statefulSets, 'db', withImage('two'))
      await replaced(stage, 'the Pod above the partition', 1)
      await stage.until('the other stays', podsAre({ ready: 2 }))
      await stage.patch(statefulSets, 'db', { spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } })
      await replaced(stage, 'the first Pod', 1)
      await stage.until('it is rolled out', podsAre({ ready: 2 }))
    },
  },
  {
    name: 'statefulset-rollback',
    play: async (stage) => {
      await statefulSet(stage, 1, { revisionHistoryLimit: 1 })
      for (const image of ['two', 'one', 'three']) {
        await stage.patch(statefulSets, 'db', withImage(image))
        await replaced(stage, `the Pod before ${image}`, 0)
        await stage.until(`${image} is rolled out`, podsAre({ ready: 1 }), count(controllerRevisions, 2))
      }
    },
  },
  {
    name: 'statefulset-scale',
    play: async (stage) => {
      await statefulSet(stage, 3, { ordinals: { start: 5 } })
      await stage.patch(statefulSets, 'db', { spec: { replicas: 1 } })
      await stage.until('the highest ends first', podsAre({ ready: 2, ending: 1 }))
      await stage.endPods()
      await stage.until('then the next', podsAre({ ready: 1, ending: 1 }))
      await stage.endPods()
      await stage.until('one is left', count(pods, 1))
      await stage.report('db-5', { exitCode: 1 })
      await stage.until('a failed Pod is made anew', podsAre({ starting: 1 }))
    },
  },
  {
    name: 'statefulset-on-delete',
    play: async (stage) => {
      await statefulSet(stage, 2, { podManagementPolicy: 'Parallel', updateStrategy: { type: 'OnDelete' } })
      await stage.patch(statefulSets, 'db', withImage('two'))
      await stage.until('no Pod is touched', count(controllerRevisions, 2), podsAre({ ready: 2 }))
      for (const name of ['db-0', 'db-1']) {
        await stage.delete(pods, name)
        await replaced(stage, name, 1)
        await stage.until(`${name} is new`, podsAre({ ready: 2 }))
      }
    },
  },
  {
    name: 'statefulset-claims',
    play: async (stage) => {
      const spec = {
        replicas: 2,
        serviceName: 'db',
        selector,
        template: template(),
        podManagementPolicy: 'Parallel',
        volumeClaimTemplates: [claimTemplate],
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
      }
      await stage.create(statefulSets, { metadata: { name: 'db' }, spec })
      await stage.until(
        'each Pod has a claim',
        count(pods, 2),
        count(persistentVolumeClaims, 2),
        told('FailedScheduling'),
      )
      await stage.patch(statefulSets, 'db', { spec: { replicas: 1 } })
      await stage.until('a claim goes with its Pod', count(pods, 1), count(persistentVolumeClaims, 1))
      await stage.delete(statefulSets, 'db')
      await stage.until('the other goes with the set', count(pods, 0), count(persistentVolumeClaims, 0))
    },
  },
  {
    name: 'statefulset-adoption',
    play: async (stage) => {
      await stage.create(pods, pod('db-0'))
      await stage.until('a Pod is there before', podsAre({ starting: 1 }))
      await stage.report(starting, 'ready')
      const spec = {
        serviceName: 'db',
        selector,
        template: template(),
        minReadySeconds: 1,
        updateStrategy: { type: 'OnDelete' },
      }
      await stage.create(statefulSets, { metadata: { name: 'db' }, spec })
      const hasIdentity = some(
        pods,
        ({ metadata }) => metadata.labels?.['statefulset.kubernetes.io/pod-name'] === 'db-0',
      )
      await stage.until(
        'it is adopted and gets its identity',
        hasIdentity,
        some(statefulSets, ({ status }) => status?.availableReplicas === 1),
      )
    },
  },
  {
    name: 'statefulset-parallel-update',
    play: async (stage) => {
      await statefulSet(stage, 2, { podManagementPolicy: 'Parallel' })
      await stage.patch(statefulSets, 'db', withImage('broken'))
      await stage.until('the highest ends', podsAre({ ready: 1, ending: 1 }))
      await stage.endPods()
      await stage.until('the rollout is stuck', podsAre({ ready: 1, starting: 1 }))
      await stage.patch(statefulSets, 'db', withImage('mended'))
      await replaced(stage, 'the broken Pod', 1)
      await stage.until('the rollout goes on', podsAre({ ready: 1, ending: 1 }))
    },
  },
  {
    name: 'daemonset-update',
    play: async (stage) => {
      await daemonSet(stage)
      for (const image of ['two', 'one']) {
        await stage.patch(daemonSets, 'agent', withImage(image))
        await replaced(stage, `the Pod before ${image}`, 0)
        await stage.until(`${image} is rolled out`, podsAre({ ready: 1 }))
      }
    },
  },
  {
    name: 'daemonset-surge',
    play: async (stage) => {
      await daemonSet(stage, { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } })
      await stage.patch(daemonSets, 'agent', withImage('two'))
      await stage.until('the new Pod starts beside the old one', podsAre({ ready: 1, starting: 1 }))
      await stage.report(starting, 'ready')
      await stage.until('then the old one ends', podsAre({ ready: 1, ending: 1 }))
      await stage.endPods()
      await stage.until('it is rolled out', count(pods, 1))
    },
  },
  {
    name: 'daemonset-nodes',
    play: async (stage) => {
      const everywhere = template('one', { nodeSelector: undefined })
      await stage.create(daemonSets, {
        metadata: { name: 'agent' },
        spec: { selector, template: everywhere, updateStrategy: { type: 'OnDelete' } },
      })
      await stage.until('each Node without a taint has a Pod', podsAre({ starting: 2 }))
      await stage.report((all) => all.filter(({ spec }) => spec?.nodeName === 'b'), { exitCode: 1 })
      await stage.until('a failed one is replaced', told('FailedDaemonPod'), count(pods, 2), podsAre({ starting: 2 }))
      await stage.patch(daemonSets, 'agent', { spec: { template: template('two') } })
      await stage.until('a Node that is no longer selected loses its Pod', podsAre({ starting: 1, ending: 1 }))
      await stage.endPods()
      await stage.until(
        'one is left',
        some(daemonSets, ({ status }) => status?.numberMisscheduled === 0),
        count(pods, 1),
      )
    },
  },
  {
    name: 'daemonset-unavailable',
    play: async (stage) => {
      const onHosts = template('one', { nodeSelector: undefined, hostNetwork: true })
      await stage.create(daemonSets, {
        metadata: { name: 'agent' },
        spec: { selector, template: onHosts, revisionHistoryLimit: 0 },
      })
      await stage.until('two Pods are made', podsAre({ starting: 2 }))
      await stage.report((all) => all.filter(({ spec }) => spec?.nodeName === 'a'), 'ready')
      await stage.until('one is ready', podsAre({ starting: 1, ready: 1 }))
      await stage.patch(daemonSets, 'agent', withImage('two'))
      await replaced(stage, 'the Pod that is not ready', 1)
      await replaced(stage, 'the other', 1)
      await stage.until('the old revision is forgotten', podsAre({ ready: 2 }), count(controllerRevisions, 1))
    },
  },
]
