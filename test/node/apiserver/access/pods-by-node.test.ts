// Which Pods are on a node, through everything that may happen to them and to the state.
import { deepEqual, equal } from 'node:assert/strict'
import { PodsByNode } from '../../../../node/apiserver/access/pods-by-node.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { stringIn } from '../../../../node/objects/access.ts'
import { watchQueueEvents } from '../../../../node/store/limits.ts'
import { maxWrites } from '../../../../protocol/message/limits.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { restOver } from '../../../support/api/rest.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

describe('apiserver / pods by node', () => {
  const setUp = (): {
    readonly write: (pods: { readonly [name: string]: string | undefined }) => Promise<void>
    readonly on: (node: string) => readonly string[]
    readonly agreed: SingleAgreed
  } => {
    const clock = new ManualClock()
    const agreed = new SingleAgreed(clock)
    const pods = new PodsByNode(restOver(new Storage({ store: agreed.store, agreed, clock }), clock))
    return {
      agreed,
      on: (node) => [...pods.on(node)].map((pod) => stringIn(pod, 'metadata', 'name')).sort(),
      write: async (changes) => {
        await agreed.commit({
          conditions: [],
          writes: Object.entries(changes).map(([name, nodeName]) => {
            const key = `/registry/core/pods/a/${name}`
            return nodeName === undefined
              ? { kind: 'delete', key }
              : {
                  kind: 'put',
                  key,
                  value: Buffer.from(JSON.stringify({ metadata: { name, namespace: 'a' }, spec: { nodeName } })),
                  terminating: false,
                }
          }),
        })
      },
    }
  }

  it('follows Pods as they come, are bound, go and come back elsewhere', async () => {
    const { write, on } = setUp()
    await write({ early: 'ant', waiting: '' })
    deepEqual([on('ant'), on('bee'), on('')], [['early'], [], []])
    await write({ waiting: 'ant', late: 'bee' })
    deepEqual([on('ant'), on('bee')], [['early', 'waiting'], ['late']])
    await write({ early: undefined })
    deepEqual(on('ant'), ['waiting'])
    await write({ early: 'bee', waiting: undefined })
    deepEqual([on('ant'), on('bee')], [[], ['early', 'late']])
  })

  it('a label or an annotation puts no Pod on a node', async () => {
    const { agreed, on } = setUp()
    const value = Buffer.from(
      JSON.stringify({
        metadata: { name: 'sly', labels: { nodeName: 'bee' }, annotations: { note: '"nodeName":"cat"' } },
        spec: { nodeName: 'ant' },
      }),
    )
    await agreed.commit({
      conditions: [],
      writes: [{ kind: 'put', key: '/registry/core/pods/a/sly', value, terminating: false }],
    })
    deepEqual([on('ant'), on('bee'), on('cat')], [['sly'], [], []])
  })

  it('keeps up with a flood of changes, and begins anew when the state was replaced', async () => {
    const { write, on, agreed } = setUp()
    await write({ first: 'ant' })
    deepEqual(on('ant'), ['first'])
    const [transactions, size] = [Math.floor(watchQueueEvents / maxWrites) + 2, maxWrites]
    await Promise.all(
      Array.from({ length: transactions }, (_, at) =>
        write(Object.fromEntries(Array.from({ length: size }, (_, number) => [`p${at}-${number}`, 'bee']))),
      ),
    )
    await write({ last: 'ant' })
    deepEqual(on('ant'), ['first', 'last'])
    equal(on('bee').length, transactions * size)
    const other = setUp()
    await other.write({ a: 'cat' })
    for (let at = 0; at < 10; at++) await other.write({ b: 'cat' })
    const source = await other.agreed.store.snapshot()
    const sink = await agreed.store.receive(source.mark)
    for (let number = 0; number < source.chunks; number++) await sink.add(number, await source.chunk(number))
    await sink.finish()
    deepEqual([on('ant'), on('cat')], [[], ['a', 'b']])
  })
})
