// Counts that are kept and corrected give the same as looking at every whole object, whatever changed between two
// questions.
import { deepEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import { quotaFollowsFrom } from '../../../../node/apiserver/limits.ts'
import { allObjects } from '../../../../node/apiserver/rest.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { quotaCounts } from '../../../../node/apiserver/verbs/quota-counts.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { usedOf } from '../../../../node/objects/footprints.ts'
import { type Usage, usageOf } from '../../../../node/objects/quota.ts'
import { historyMs } from '../../../../node/store/limits.ts'
import { required } from '../../../../protocol/base/assert.ts'
import type { Write } from '../../../../protocol/message/transaction.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { restOver } from '../../../support/api/rest.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

const maybe = <T>(...values: T[]): fc.Arbitrary<T | undefined> => fc.constantFrom(undefined, ...values)
const amounts = fc.record({ cpu: maybe('100m', '2'), memory: maybe('64Mi', '1G'), 'example.com/gpu': maybe('1') })
const containers = fc.array(
  fc.record({
    name: fc.constant('c'),
    restartPolicy: maybe('Always'),
    resources: fc.record({ requests: amounts, limits: amounts }),
  }),
  { maxLength: 2 },
)
const elsewhere = { requiredDuringSchedulingIgnoredDuringExecution: [{ namespaces: ['b'] }] }
const bodies: { readonly [resource: string]: fc.Arbitrary<object> } = {
  pods: fc.record({
    spec: fc.record({
      containers,
      initContainers: containers,
      overhead: maybe({ cpu: '5m' }),
      activeDeadlineSeconds: maybe(5),
      priorityClassName: maybe('high'),
      affinity: fc.record({ podAffinity: maybe(elsewhere), podAntiAffinity: maybe(elsewhere) }),
    }),
    status: fc.record({ phase: maybe('Running', 'Failed') }),
  }),
  services: fc.record({
    spec: fc.record({
      type: maybe('NodePort', 'LoadBalancer'),
      allocateLoadBalancerNodePorts: maybe(false),
      ports: maybe([{ port: 1 }], [{ port: 1 }, { port: 2 }]),
    }),
  }),
  persistentvolumeclaims: fc.record({
    spec: fc.record({ storageClassName: maybe('fast'), resources: maybe({ requests: { storage: '1Gi' } }) }),
    status: fc.record({ allocatedResources: maybe({ storage: '3Gi' }) }),
  }),
  configmaps: fc.constant({}),
}
const quotas: readonly JsonObject[] = [
  {},
  ...['BestEffort', 'NotTerminating', 'PriorityClass', 'CrossNamespacePodAffinity'].map((scope) => ({
    spec: { scopes: [scope] },
  })),
]
const nanosOf = (usage: Usage): object => Object.fromEntries([...usage].map(([name, { nanos }]) => [name, nanos]))

/** A state with so many objects that a few deletions take it below the size from which changes are followed. */
async function filled(resource: string) {
  const clock = new ManualClock()
  const agreed = new SingleAgreed(clock)
  const rest = restOver(new Storage({ store: agreed.store, agreed, clock }), clock)
  const write = (namespace: string, number: number, body: object | null): Write => {
    const key = `/registry/core/${resource}/${namespace}/o${number}`
    return body === null
      ? { kind: 'delete', key }
      : { kind: 'put', key, value: Buffer.from(JSON.stringify({ metadata: {}, ...body })), terminating: false }
  }
  await agreed.commit({
    conditions: [],
    writes: Array.from({ length: quotaFollowsFrom + 1 }, (_, number) => write('a', number, {})),
  })
  return { clock, agreed, rest, write, definition: required(rest.kinds.stored('', resource), resource) }
}

describe('apiserver / counts for quotas', () => {
  for (const [resource, body] of Object.entries(bodies)) {
    const step = fc.record({
      namespace: fc.constantFrom('a', 'a', 'a', 'ab'),
      number: fc.nat(4),
      body: fc.option(body, { freq: 3 }),
      asks: fc.boolean(),
      waitMs: fc.constantFrom(0, 0, 0, historyMs + 1),
    })
    it(`of ${resource} are those of all objects`, () =>
      fc.assert(
        fc.property(fc.array(step, { minLength: 10, maxLength: 25 }), async (steps) => {
          const { clock, agreed, rest, write, definition } = await filled(resource)
          for (const { namespace, number, body: made, asks, waitMs } of steps) {
            clock.advance(waitMs)
            await agreed.commit({ conditions: [], writes: [write(namespace, number, made)] })
            if (!asks) continue
            const whole = [...allObjects(rest, '', resource, 'a')].map(
              (object) =>
                [{ usage: usageOf('', resource, object), pod: resource === 'pods' ? object : undefined }, 1] as const,
            )
            const counts = quotaCounts(rest.storage, definition, 'a')
            for (const quota of quotas) deepEqual(nanosOf(usedOf(quota, counts)), nanosOf(usedOf(quota, whole)))
          }
        }),
        { seed: 1, numRuns: 20 },
      ))
  }

  it('read only what has changed', async () => {
    const { agreed, rest, write, definition } = await filled('pods')
    quotaCounts(rest.storage, definition, 'a')
    await agreed.commit({ conditions: [], writes: [write('a', 1_000, {})] })
    agreed.store.range = () => {
      throw new Error('all Pods were read')
    }
    equal(
      usedOf({}, quotaCounts(rest.storage, definition, 'a')).get('pods')?.nanos,
      BigInt(quotaFollowsFrom + 2) * 10n ** 9n,
    )
  })
})
