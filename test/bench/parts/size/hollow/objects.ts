// Names, addresses and objects of the hollow cluster, which its machines and its load share. Pure.
import type { Deployment } from '../../../../../node/objects/generated/apps-v1.ts'
import type { PodSpec, PodStatus, Service } from '../../../../../node/objects/generated/core-v1.ts'

/** The machines' addresses; the yard of `shoal up` answers for all of them. */
export const hollowNetwork = '10.214.0.0/16'
export const hollowLabel = 'example.com/hollow'
export const image = 'registry.example/web:1.2.3'

export const hollowName = (number: number): string => `hollow-${String(number).padStart(4, '0')}`
export const hollowAddress = (number: number): string => `10.214.${Math.floor(number / 250)}.${1 + (number % 250)}`

/** A Pod as users write them. */
export const podSpec: PodSpec = {
  nodeSelector: { [hollowLabel]: 'true' },
  containers: [
    {
      name: 'main',
      image,
      imagePullPolicy: 'IfNotPresent',
      ports: [{ name: 'http', containerPort: 8080 }],
      env: [
        { name: 'LOG_LEVEL', value: 'info' },
        { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
      ],
      resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { memory: '128Mi' } },
      readinessProbe: { httpGet: { path: '/ready', port: 'http' }, periodSeconds: 5 },
    },
  ],
}

export const serviceOf = (app: string, namespace: string): Service => ({
  metadata: { name: app, namespace },
  spec: { selector: { app }, ports: [{ name: 'http', port: 80, targetPort: 'http' }] },
})

export const deploymentOf = (app: string, namespace: string, replicas: number): Deployment => ({
  metadata: { name: app, namespace },
  spec: { replicas, selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec: podSpec } },
})

const conditionsOf = (status: string, now: string): PodStatus['conditions'] => [
  ...['PodScheduled', 'Initialized'].map((type) => ({ type, status: 'True', lastTransitionTime: now })),
  ...['PodReadyToStartContainers', 'ContainersReady', 'Ready'].map((type) => ({
    type,
    status,
    lastTransitionTime: now,
  })),
]

export const startingStatus = (hostIP: string, now: string): PodStatus => ({
  hostIP,
  hostIPs: [{ ip: hostIP }],
  startTime: now,
  conditions: conditionsOf('False', now),
  containerStatuses: [
    {
      name: 'main',
      ready: false,
      started: false,
      restartCount: 0,
      image,
      imageID: '',
      state: { waiting: { reason: 'ContainerCreating' } },
    },
  ],
})

export const runningStatus = (hostIP: string, podIP: string, now: string): PodStatus => ({
  ...startingStatus(hostIP, now),
  phase: 'Running',
  podIP,
  podIPs: [{ ip: podIP }],
  conditions: conditionsOf('True', now),
  containerStatuses: [
    {
      name: 'main',
      ready: true,
      started: true,
      restartCount: 0,
      image,
      imageID: `sha256:${'ab'.repeat(32)}`,
      containerID: `containerd://${'cd'.repeat(32)}`,
      state: { running: { startedAt: now } },
    },
  ],
})
