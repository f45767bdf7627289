// Stories of the scheduler, and of the Pods that a taint ends.
import { pods } from '../../../node/client/resource-types.ts'
import type { Pod, PodSpec } from '../../../node/objects/generated/core-v1.ts'
import type { Story } from './stage.ts'
import { count, labels, pod, podsAre, says, selector, some, told } from './words.ts'

const hostname = 'kubernetes.io/hostname'
const anywhere = { nodeSelector: undefined }

/** A Pod that takes all that the first Node has of an extended resource. */
function taking(name: string, resource: string, more: Partial<PodSpec> = {}): Pod {
  return pod(name, {
    containers: [{ name: 'main', image: 'one', resources: { limits: { [resource]: '2' } } }],
    ...more,
  })
}

const ofVersion = (name: string, version: string, more: Partial<PodSpec>): Pod => ({
  ...pod(name, more),
  metadata: { name, labels: { ...labels, version } },
})
const waits = says(pods, 'Unschedulable')

export const schedulingStories: readonly Story[] = [
  {
    name: 'scheduler-full-node',
    play: async (stage) => {
      await stage.create(pods, taking('first', 'example.com/seats'))
      await stage.until('one Pod fits', podsAre({ starting: 1 }))
      await stage.create(pods, taking('second', 'example.com/seats'))
      await stage.until('the next waits', waits)
      await stage.report('first', { exitCode: 0 })
      await stage.until(
        'until the first has ended',
        some(pods, ({ metadata, spec }) => metadata.name === 'second' && spec?.nodeName === 'a'),
      )
      await stage.report('second', { exitCode: 0 })
    },
  },
  {
    name: 'scheduler-preemption',
    play: async (stage) => {
      await stage.create(pods, taking('lesser', 'example.com/beds'))
      await stage.until('one Pod fits', podsAre({ starting: 1 }))
      await stage.report('lesser', 'ready')
      await stage.create(pods, taking('urgent', 'example.com/beds', { priorityClassName: 'system-cluster-critical' }))
      await stage.until(
        'it must make room',
        podsAre({ ending: 1 }),
        some(pods, ({ status }) => status?.nominatedNodeName === 'a'),
      )
      await stage.endPods()
      await stage.until('the urgent one takes its place', count(pods, 1), podsAre({ starting: 1 }))
      await stage.report('urgent', { exitCode: 0 })
    },
  },
  {
    name: 'scheduler-gates',
    play: async (stage) => {
      await stage.create(pods, pod('gated', { schedulingGates: [{ name: 'example.com/later' }] }))
      await stage.until('it is held', says(pods, 'SchedulingGated'))
      await stage.patch(pods, 'gated', { status: { nominatedNodeName: 'a' } }, 'status')
      await stage.patch(pods, 'gated', { spec: { schedulingGates: null } })
      await stage.until('it gets a Node', podsAre({ starting: 1 }))
    },
  },
  {
    name: 'scheduler-pod-resources',
    play: async (stage) => {
      await stage.create(pods, pod('huge', { resources: { requests: { cpu: '65' } } }))
      await stage.until('no Node is large enough for the whole Pod', waits)
    },
  },
  {
    name: 'scheduler-anti-affinity',
    play: async (stage) => {
      const term = { topologyKey: hostname, labelSelector: selector, matchLabelKeys: ['version'] }
      const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } }
      await stage.create(pods, ofVersion('old', '1', { affinity }))
      await stage.create(pods, ofVersion('new', '2', { affinity }))
      await stage.until('other versions share a Node', podsAre({ starting: 2 }))
      await stage.create(pods, ofVersion('twin', '2', { affinity }))
      await stage.until('the same does not', waits)
    },
  },
  {
    name: 'scheduler-spread',
    play: async (stage) => {
      const constraint = {
        maxSkew: 1,
        topologyKey: hostname,
        whenUnsatisfiable: 'DoNotSchedule',
        labelSelector: selector,
        matchLabelKeys: ['version'],
      }
      await stage.create(pods, ofVersion('on-a', '1', {}))
      await stage.until('one Node has a Pod', podsAre({ starting: 1 }))
      await stage.create(pods, ofVersion('on-b', '1', { ...anywhere, topologySpreadConstraints: [constraint] }))
      await stage.until('the next goes to the other', podsAre({ starting: 2 }))
      await stage.create(pods, ofVersion('third', '1', { ...anywhere, topologySpreadConstraints: [constraint] }))
      await stage.until('the tainted Node counts as empty', waits)
      await stage.create(
        pods,
        ofVersion('fourth', '1', {
          topologySpreadConstraints: [{ ...constraint, nodeAffinityPolicy: 'Ignore', nodeTaintsPolicy: 'Honor' }],
        }),
      )
      await stage.until('unless taints are honoured', podsAre({ starting: 3 }))
    },
  },
  {
    name: 'taint-eviction',
    play: async (stage) => {
      const tolerations = [{ key: 'example.com/closed', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 1 }]
      await stage.create(pods, pod('guest', { ...anywhere, nodeName: 'tainted', tolerations }))
      await stage.until('it is ended when its time is over', podsAre({ ending: 1 }), told('TaintManagerEviction'))
    },
  },
  {
    name: 'scheduler-missing-claim',
    play: async (stage) => {
      await stage.create(
        pods,
        pod('user', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
      )
      await stage.until('it waits for its claim', waits)
    },
  },
]
