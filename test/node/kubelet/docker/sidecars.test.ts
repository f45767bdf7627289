// The plan of a Pod whose services share the network of a sidecar.
import { deepEqual } from 'node:assert/strict'
import { planPod } from '../../../../node/kubelet/pod/plan.ts'
import type { PodView } from '../../../../node/kubelet/view.ts'
import {
  ended,
  makeContainer,
  makePod,
  makeSandbox,
  makeView,
  named,
  nowMs,
} from '../../../support/kubelet/pod-fixtures.ts'

const up = { state: 'up', againMs: 1 } as const
const absent = { state: 'absent', againMs: 1 } as const
const [vpn, app] = [makeContainer({ name: 'vpn' }), makeContainer({ name: 'app' })]

/** What is done next. */
function next(shared: object | string, fields: Partial<PodView>, requests: object = {}): readonly string[] {
  const text = typeof shared === 'string' ? shared : JSON.stringify(shared)
  const annotations = { 'shoal.dev/shared-network': text, ...requests }
  const pod = makePod({ containers: [named('vpn'), named('app')] }, { annotations })
  return planPod(makeView({ pod, sandboxes: [makeSandbox()], ...fields })).actions.map((action) => {
    if (action.kind === 'startContainer') return `start ${action.target.container.name}`
    return action.kind === 'endContainers' ? `end ${action.containers.map(({ name }) => name).join()}` : action.kind
  })
}

describe('kubelet / docker / sidecars', () => {
  const required = { tunnel: 'required' }
  const possible = { tunnel: 'possible' }

  it('starts the others only behind a guarded tunnel', () => {
    deepEqual(next(required, {}), ['start vpn'])
    const unknown = { state: 'unknown', reason: '', againMs: 1 } as const
    for (const tunnel of [undefined, absent, unknown]) deepEqual(next(required, { containers: [vpn], tunnel }), [])
    deepEqual(next(possible, { containers: [vpn], tunnel: unknown }), [])
    deepEqual(next('damaged', { containers: [vpn], tunnel: absent }), [])
    deepEqual(next(required, { containers: [vpn], tunnel: up }), ['start app'])
  })

  it('waits 30 s for a tunnel that may never come', () => {
    const after = (ms: number) => next(possible, { containers: [{ ...vpn, startedMs: nowMs - ms }], tunnel: absent })
    deepEqual([after(29_000), after(30_000)], [[], ['start app']])
  })

  it('keeps the conditions of depends_on for the first start', () => {
    const shared = { services: { app: { after: { vpn: 'service_healthy' } } } }
    const health = new Map([[vpn.id, { started: true, ready: true, failure: undefined }]])
    deepEqual(next(shared, { containers: [vpn] }), [])
    deepEqual(next(shared, { containers: [vpn], health }), ['start app'])
    deepEqual(next(shared, { containers: [vpn, ended(1, 60_000, { name: 'app' })] }), ['start app'])
  })

  it('gives a VPN that has ended a new network, after the others and its back-off', () => {
    const crashes = new Map([['vpn', 3]])
    const gone = (agoMs: number) => [ended(1, agoMs, { name: 'vpn' }), ended(0, 0, { name: 'app' })]
    deepEqual(next(required, { containers: [ended(1, 0, { name: 'vpn' }), app] }), ['end app'])
    deepEqual(next(required, { containers: gone(0), crashes }), [])
    deepEqual(next(required, { containers: gone(600_000), crashes }), ['stopSandbox', 'createSandbox'])
    deepEqual(next(required, { containers: [vpn, app], tunnel: { state: 'lost', againMs: 1 } }), ['end vpn,app'])
  })

  it('restarts any other sidecar alone', () => {
    deepEqual(next({}, { containers: [ended(1, 60_000, { name: 'vpn' }), app] }), ['start vpn'])
  })

  it('stops and restarts one container on request', () => {
    const stopped = { 'shoal.dev/stopped-containers': 'app' }
    const restarted = { 'shoal.dev/restart-containers': `containerd://${app.id}` }
    for (const requests of [stopped, restarted]) deepEqual(next({}, { containers: [vpn, app] }, requests), ['end app'])
    const after = {
      containers: [vpn, ended(0, 0, { name: 'app' })],
      restarts: new Set([app.id]),
      crashes: new Map([['app', 3]]),
    }
    deepEqual([next({}, after, stopped), next({}, after, restarted)], [[], ['start app']])
  })
})
