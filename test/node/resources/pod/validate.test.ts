// The rules for what a Pod can ask for since Kubernetes 1.33. test/compare holds all other rules against the real
// server.
import { deepEqual } from 'node:assert/strict'
import { valueIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { pods } from '../../../../node/resources/pod/pod.ts'
import { type Judged, judged } from '../../../support/api/judged.ts'

const made = (spec: JsonObject, container: JsonObject = {}): Judged =>
  judged(pods, {
    metadata: { name: 'p', namespace: 'n', labels: { track: 'blue' } },
    spec: { containers: [{ name: 'c', image: 'i', ...container }], ...spec },
  })

describe('resources / pod / validate', () => {
  it('takes a sleep of no time, but none that outlasts the grace', () => {
    const sleeping = (seconds: number): readonly string[] =>
      made({}, { lifecycle: { preStop: { sleep: { seconds } } } }).fields
    deepEqual([sleeping(0), sleeping(31)], [[], ['spec.containers[0].lifecycle.preStop.sleep']])
  })

  it('takes underscores and the root among the domains to search, and any variable without "="', () => {
    deepEqual(made({ dnsConfig: { searches: ['_sip.example.com', '.'] } }, { env: [{ name: '1 a:b' }] }).fields, [])
    deepEqual(made({ dnsConfig: { searches: ['a b'] } }, { env: [{ name: 'a=b' }] }).fields, [
      'spec.containers[0].env[0].name',
      'spec.dnsConfig.searches[0]',
    ])
  })

  it('refuses addresses with leading zeros', () => {
    deepEqual(made({ hostAliases: [{ ip: '10.0.0.01', hostnames: ['a'] }] }).fields, ['spec.hostAliases[0].ip'])
  })

  it('merges the labels that a spread names into its selector', () => {
    const spread = {
      maxSkew: 1,
      topologyKey: 'zone',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: {},
      matchLabelKeys: ['track'],
    }
    const { object, fields } = made({ topologySpreadConstraints: [spread] })
    const labelSelector = { matchExpressions: [{ key: 'track', operator: 'In', values: ['blue'] }] }
    deepEqual([fields, valueIn(object, 'spec', 'topologySpreadConstraints')], [[], [{ ...spread, labelSelector }]])
  })

  it('wants a policy beside the rules for restarts', () => {
    const restartPolicyRules = [{ action: 'RestartAllContainers', exitCodes: { operator: 'In', values: [42] } }]
    deepEqual(made({}, { restartPolicy: 'Never', restartPolicyRules }).fields, [])
    deepEqual(made({}, { restartPolicyRules }).fields, ['spec.containers[0].restartPolicy'])
  })

  it('reads variables only from files in an emptyDir', () => {
    const env = [{ name: 'A', valueFrom: { fileKeyRef: { volumeName: 'v', path: 'env', key: 'A' } } }]
    deepEqual(made({ volumes: [{ name: 'v', emptyDir: {} }] }, { env }).fields, [])
    deepEqual(made({ volumes: [{ name: 'v', hostPath: { path: '/' } }] }, { env }).fields, [
      'spec.containers[0].env[0].valueFrom.fileKeyRef.volumeName',
    ])
  })

  it('overrides the hostname only in a network of its own', () => {
    deepEqual(made({ hostnameOverride: 'a.example.com' }).fields, [])
    deepEqual(made({ hostnameOverride: 'a', hostNetwork: true }).fields, ['spec.hostnameOverride'])
  })

  it('unmasks /proc only for users of its own', () => {
    const container = { securityContext: { procMount: 'Unmasked' } }
    deepEqual(
      [made({ hostUsers: false }, container).fields, made({}, container).fields],
      [[], ['spec.containers[0].securityContext.procMount']],
    )
  })

  it('gives a Pod with limits the requests of its containers, and holds them to its own', () => {
    const container = { resources: { requests: { cpu: '1' } } }
    const { object } = made({ resources: { limits: { cpu: '2', memory: '1Gi' } } }, container)
    deepEqual(valueIn(object, 'spec', 'resources', 'requests'), { cpu: '1', memory: '1Gi' })
    deepEqual(made({ resources: { requests: { cpu: '500m' } } }, container).fields, ['spec.resources.requests[cpu]'])
  })
})
