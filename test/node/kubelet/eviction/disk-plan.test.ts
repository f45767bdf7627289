// Who goes for what it has written: Kubernetes documentation, Local ephemeral storage.
import { deepEqual, equal } from 'node:assert/strict'
import type { PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { chargeOf, hasDiskLimit, overLimit } from '../../../../node/kubelet/eviction/disk-plan.ts'
import type { DiskUse } from '../../../../node/kubelet/eviction/disk-plan.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

const mebi = 1024 ** 2
const use = (
  spec: Partial<PodSpec>,
  folders: { readonly [name: string]: number },
  containers: { readonly [name: string]: number } = {},
): DiskUse => ({
  pod: makePod(spec),
  folders: new Map(Object.entries(folders)),
  containers: new Map(Object.entries(containers)),
})
const limited = (name: string, limit: string): ReturnType<typeof named> =>
  named(name, { resources: { limits: { 'ephemeral-storage': limit } } })

describe('kubelet / eviction / disk plan', () => {
  it('an empty folder has its own limit, unless it is memory', () => {
    const volumes = [{ name: 'work', emptyDir: { sizeLimit: '1Mi' } }]
    equal(overLimit(use({ volumes }, { work: mebi })), undefined)
    equal(
      overLimit(use({ volumes }, { work: mebi + 1 }))?.message,
      'Usage of EmptyDir volume "work" exceeds the limit "1Mi". ',
    )
    equal(hasDiskLimit(makePod({ volumes })), true)
    equal(
      hasDiskLimit(makePod({ volumes: [{ name: 'work', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }] })),
      false,
    )
  })
  it('a container has its limit, and so has the Pod when all of them have one', () => {
    const both = { containers: [limited('a', '1Mi'), limited('b', '1Mi')] }
    equal(overLimit(use(both, { work: mebi }, { a: mebi })), undefined)
    equal(
      overLimit(use(both, { work: mebi }, { a: mebi, b: 1 }))?.message,
      'Pod ephemeral local storage usage exceeds the total limit of containers 2Mi. ',
    )
    const one = { containers: [limited('a', '1Mi'), named('b')] }
    equal(overLimit(use(one, { work: 9 * mebi }, { a: mebi, b: 9 * mebi })), undefined)
    equal(
      overLimit(use(one, {}, { a: mebi + 1 }))?.message,
      'Container a exceeded its local ephemeral storage limit "1Mi". ',
    )
  })
  it('a sidecar has its limit too, which adds to that of the Pod', () => {
    const initContainers = [{ ...limited('side', '1Mi'), restartPolicy: 'Always' }]
    equal(hasDiskLimit(makePod({ initContainers })), true)
    equal(overLimit(use({ initContainers }, {}, { side: mebi + 1 }))?.signal, 'ephemeralcontainerfs.limit')
    equal(overLimit(use({ initContainers, containers: [limited('a', '1Mi')] }, {}, { side: mebi, a: mebi })), undefined)
  })
  it('a claim counts with what it has gained, never with its size', () => {
    const own = use({}, { work: 5 })
    const claim = (name: string, used: number, podUid = own.pod.metadata.uid ?? '') => ({
      podUid,
      claim: name,
      path: `/${name}`,
      used,
    })
    const claims = [
      claim('large', 9_001),
      claim('growing', 300),
      claim('unknown', 9_000),
      claim('foreign', 900, 'other'),
    ]
    const { used, claims: grown } = chargeOf(
      own,
      claims,
      new Map([
        ['/large', 9_000],
        ['/growing', 100],
        ['/foreign', 0],
      ]),
      50,
    )
    deepEqual([used, grown], [205, new Map([['growing', 200]])])
  })
})
