// Stories of the endpoints of Services, and of claims and their volumes.
import {
  endpoints,
  endpointSlices,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  services,
  storageClasses,
} from '../../../node/client/resource-types.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../node/objects/generated/core-v1.ts'
import type { Stage, Story } from './stage.ts'
import { all, count, labels, pod, podsAre, some, told } from './words.ts'

const endpointIs = (condition: 'ready' | 'terminating', value: boolean) =>
  some(endpointSlices, (slice) => slice.endpoints?.[0]?.conditions?.[condition] === value)

/** Each story has a class of its own, which does not exist: its claims meet only its volumes. */
function volume({ namespace }: Stage, name: string, storage: string): PersistentVolume {
  const spec = {
    storageClassName: namespace,
    accessModes: ['ReadWriteOnce'],
    capacity: { storage },
    hostPath: { path: '/srv/story' },
  }
  return { metadata: { name: `${namespace}-${name}` }, spec }
}

function claim({ namespace }: Stage): PersistentVolumeClaim {
  return {
    metadata: { name: 'data' },
    spec: { storageClassName: namespace, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '2Gi' } } },
  }
}

const volumeIs = (phase: string) => some(persistentVolumes, ({ status }) => status?.phase === phase)
const claimIs = (phase: string) => some(persistentVolumeClaims, ({ status }) => status?.phase === phase)

export const serviceAndVolumeStories: readonly Story[] = [
  {
    name: 'endpoints',
    play: async (stage) => {
      const ports = [
        { name: 'http', port: 80, targetPort: 'web', appProtocol: 'http' },
        { name: 'dns', port: 53, protocol: 'UDP' },
      ]
      await stage.create(services, {
        metadata: { name: 'web', labels: { tier: 'front' } },
        spec: { selector: labels, ports },
      })
      await stage.until('there are no endpoints yet', count(endpoints, 1), count(endpointSlices, 1))
      await stage.create(
        pods,
        pod('one', { containers: [{ name: 'main', image: 'one', ports: [{ name: 'web', containerPort: 8080 }] }] }),
      )
      await stage.until('a Pod starts', podsAre({ starting: 1 }))
      await stage.report('one', 'unready')
      await stage.until('it has an address', endpointIs('ready', false))
      await stage.report('one', 'ready')
      await stage.until('it is ready', endpointIs('ready', true))
      await stage.delete(pods, 'one')
      await stage.until('it ends', endpointIs('terminating', true))
      await stage.endPods()
      await stage.delete(services, 'web')
      await stage.until('all goes with the Service', count(endpoints, 0), count(endpointSlices, 0))
    },
  },
  {
    name: 'endpoints-headless',
    play: async (stage) => {
      await stage.create(pods, pod('one', { hostname: 'first', subdomain: 'web' }))
      await stage.until('a Pod starts', podsAre({ starting: 1 }))
      await stage.report('one', 'unready')
      await stage.create(services, {
        metadata: { name: 'web' },
        spec: { selector: labels, clusterIP: 'None', publishNotReadyAddresses: true },
      })
      await stage.until('it is published before it is ready', endpointIs('ready', true))
    },
  },
  {
    name: 'endpoints-by-hand',
    play: async (stage) => {
      await stage.create(services, { metadata: { name: 'outside' }, spec: { ports: [{ port: 80 }] } })
      const subsets = [
        { addresses: [{ ip: '192.0.2.7' }], notReadyAddresses: [{ ip: '192.0.2.8' }], ports: [{ port: 8080 }] },
      ]
      await stage.create(endpoints, { metadata: { name: 'outside', labels }, subsets })
      await stage.until('they are mirrored', count(endpointSlices, 1))
      await stage.delete(endpoints, 'outside')
      await stage.until('and go together', count(endpointSlices, 0))
    },
  },
  {
    name: 'volume-binding',
    play: async (stage) => {
      await stage.create(persistentVolumes, volume(stage, 'small', '1Gi'))
      await stage.create(persistentVolumes, volume(stage, 'right', '3Gi'))
      await stage.create(persistentVolumes, volume(stage, 'large', '9Gi'))
      await stage.until('they are available', (seen) =>
        seen(persistentVolumes).every(({ status }) => status?.phase === 'Available'),
      )
      await stage.create(persistentVolumeClaims, claim(stage))
      await stage.until('the smallest that fits is bound', claimIs('Bound'), volumeIs('Bound'))
      await stage.create(
        pods,
        pod('user', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
      )
      await stage.until('a Pod uses it', podsAre({ starting: 1 }))
      await stage.delete(persistentVolumeClaims, 'data')
      await stage.until(
        'the claim waits for the Pod',
        some(persistentVolumeClaims, ({ metadata }) => metadata.deletionTimestamp !== undefined),
      )
      await stage.delete(pods, 'user', { gracePeriodSeconds: 0 })
      await stage.until('the volume is released', count(persistentVolumeClaims, 0), volumeIs('Released'))
      await stage.delete(persistentVolumes, all)
      await stage.until('the volumes are gone', count(persistentVolumes, 0))
    },
  },
  {
    name: 'volume-ephemeral',
    play: async (stage) => {
      const ephemeral = { volumeClaimTemplate: { metadata: { labels }, spec: claim(stage).spec ?? {} } }
      await stage.create(pods, pod('user', { volumes: [{ name: 'scratch', ephemeral }] }))
      await stage.until(
        'its claim waits for a class',
        claimIs('Pending'),
        told('ProvisioningFailed'),
        told('FailedScheduling'),
      )
      await stage.delete(pods, 'user')
      await stage.until('the claim goes with the Pod', count(persistentVolumeClaims, 0))
    },
  },
  {
    name: 'volume-first-consumer',
    isSlow: true,
    play: async (stage) => {
      const storageClass = {
        metadata: { name: stage.namespace },
        provisioner: 'kubernetes.io/no-provisioner',
        volumeBindingMode: 'WaitForFirstConsumer',
      }
      await stage.create(storageClasses, storageClass)
      const { metadata, spec } = volume(stage, 'on-b', '3Gi')
      const onB = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['b'] }] }
      await stage.create(persistentVolumes, {
        metadata,
        spec: { ...spec, nodeAffinity: { required: { nodeSelectorTerms: [onB] } } },
      })
      await stage.until('the volume is available', volumeIs('Available'))
      await stage.create(persistentVolumeClaims, claim(stage))
      await stage.until('the claim waits for a Pod', told('WaitForFirstConsumer'))
      await stage.create(
        pods,
        pod('user', {
          nodeSelector: undefined,
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
        }),
      )
      await stage.until('the Pod goes to the volume', claimIs('Bound'), podsAre({ starting: 1 }))
    },
  },
  {
    name: 'volume-lost',
    play: async (stage) => {
      await stage.create(persistentVolumes, volume(stage, 'named', '3Gi'))
      await stage.until('the volume is available', volumeIs('Available'))
      const { metadata, spec } = claim(stage)
      await stage.create(persistentVolumeClaims, {
        metadata,
        spec: { ...spec, volumeName: `${stage.namespace}-named` },
      })
      await stage.until('the claim gets the volume that it names', claimIs('Bound'), volumeIs('Bound'))
      await stage.delete(persistentVolumes, all)
      await stage.until(
        'a bound volume stays',
        some(persistentVolumes, (one) => one.metadata.deletionTimestamp !== undefined),
      )
      await stage.patch(persistentVolumes, all, { metadata: { finalizers: null } })
      await stage.until('without it the claim is lost', claimIs('Lost'))
    },
  },
]
