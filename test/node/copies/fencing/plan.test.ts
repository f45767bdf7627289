// Which Pods are tied to their machine, by their volumes and by where the machines stand.
import { deepEqual, equal } from 'node:assert/strict'
import { type FencingView, isFencedNow, planTie, type Storage } from '../../../../node/copies/fencing/plan.ts'
import type { Node, Pod, Volume } from '../../../../node/objects/generated/core-v1.ts'
import { fencedPodsAnnotation } from '../../../../node/objects/pods/fence.ts'
import { taintUnreachable } from '../../../../node/objects/pods/tolerations.ts'
import { unfencedAnnotation } from '../../../../node/objects/volumes/fencing.ts'
import { grantedTie, isTied, tieAnnotation } from '../../../../node/objects/pods/tie.ts'
import { lonePublicMachine } from '../../../../node/objects/node-address.ts'
import {
  atHome,
  makeClaim,
  makeClass,
  makeNode,
  makeUser,
  makeVolume,
  onInternet,
  onNode,
} from '../../../support/volumes/volume-fixtures.ts'

const own = { annotations: { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' } }
const comesBack = { 'shoal.dev/copies': '1', 'shoal.dev/come-back-after': '1m' }

const local = (annotations = {}, ofClass = {}): Storage => ({
  claim: makeClaim({}, { annotations }),
  volume: makeVolume('local', { nodeAffinity: onNode('a') }, own),
  storageClass: makeClass({ metadata: { annotations: ofClass } }),
})
const remote = (mode: string): Storage => ({
  claim: makeClaim({ accessModes: [mode] }),
  volume: makeVolume('remote'),
  storageClass: undefined,
})

function ties(storages: readonly (Storage | undefined)[], server?: string): boolean {
  const volumes = storages.map((_, at): Volume => ({ name: `v${at}`, persistentVolumeClaim: { claimName: `${at}` } }))
  const pod = { ...makeUser(''), spec: { nodeName: 'a', containers: [], volumes } }
  const storage = (key: string): Storage | undefined => storages[Number(key.split('/')[1])]
  return planTie(pod, { storage, node: makeNode, lonePublicMachine: server }) !== undefined
}

describe('copies / fencing / plan', () => {
  const recreated = local({}, { 'shoal.dev/on-peer-loss': 'recreate' })
  const foreign = makeVolume('foreign', { nodeAffinity: onNode('a') })
  const sharedAndFenced = makeClaim(
    { accessModes: ['ReadWriteMany'] },
    { annotations: { 'shoal.dev/fencing': 'true' } },
  )
  const cases: readonly (readonly [string, readonly (Storage | undefined)[], boolean, server?: string])[] = [
    ['a local volume', [local()], true],
    ['no volume', [], false],
    ['a claim that is not bound', [local(), undefined], false],
    ['a local and a shared volume', [local(), remote('ReadWriteMany')], true],
    ['a volume that another machine could attach', [local(), remote('ReadWriteOnce')], false],
    ['a claim that asks for fencing', [local(), local({ 'shoal.dev/fencing': 'true' })], false],
    [
      'a claim that overrides its class',
      [local({ 'shoal.dev/fencing': 'false' }, { 'shoal.dev/fencing': 'true' })],
      true,
    ],
    ['a claim that comes back by itself', [local({ ...comesBack, 'shoal.dev/fencing': 'false' })], false],
    ['such a claim and one that keeps it there', [local(comesBack), local()], true],
    ['a foreign volume that is asked to come back', [{ ...local(comesBack), volume: foreign }], true],
    ['a shared volume that asks for fencing', [local(), { ...remote('ReadWriteMany'), claim: sharedAndFenced }], false],
    ['a claim that begins empty by itself', [recreated], false],
    ['such a claim beside another', [recreated, local()], false],
    ['such claims on the only public machine', [local(comesBack), recreated], true, 'a'],
    ['such a claim alone there', [local(comesBack)], true, 'a'],
    ['such a claim at home', [local(comesBack)], false, 'b'],
    ['the override', [local({ ...comesBack, 'shoal.dev/come-back-behind-one-line': 'true' })], false, 'a'],
  ]
  for (const [what, storages, expected, server] of cases) {
    it(`a Pod with ${what} is ${expected ? 'tied' : 'not tied'}`, () => equal(ties(storages, server), expected))
  }

  describe('of one Pod', () => {
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]
    const pod: Pod = { metadata: { uid: 'one' }, spec: { nodeName: 'a', containers: [], volumes } }
    const tied = { ...pod, metadata: { ...pod.metadata, annotations: { [tieAnnotation]: grantedTie(pod) } } }
    const ended = (one: Pod): Pod => ({ ...one, status: { phase: 'Failed' } })
    const unreachable = { metadata: {}, spec: { taints: [{ key: taintUnreachable, effect: 'NoSchedule' }] } }
    const viewOf = (storage: Storage, node: Node | null = makeNode('a')): FencingView => ({
      storage: () => storage,
      node: () => node ?? undefined,
      lonePublicMachine: undefined,
    })
    function marked(storage: Storage): Storage {
      const annotations = { ...storage.volume.metadata.annotations, [unfencedAnnotation]: 'true' }
      return { ...storage, volume: { ...storage.volume, metadata: { annotations } } }
    }

    it('marks the volume before the tie, and ties nothing that ends or whose machine is gone', () => {
      const step = (one: Pod, storage = marked(local()), node?: Node | null) =>
        planTie(one, viewOf(storage, node))?.kind
      deepEqual([step(pod, local()), step(pod), step(tied)], ['mark', 'annotate', undefined])
      const deleted = { ...pod, metadata: { deletionTimestamp: 'now' } }
      const refused = [step(ended(pod)), step(deleted), step(pod, local(), null), step(pod, local(), unreachable)]
      deepEqual(refused, [undefined, undefined, undefined, undefined])
      equal(step(tied, local(), unreachable), 'mark')
    })

    it('revokes a tie once, when the claim asks for fencing', () => {
      const view = viewOf(marked(local({ 'shoal.dev/fencing': 'true' })))
      const value = `${grantedTie(pod)} revoked`
      deepEqual(planTie(tied, view), { kind: 'annotate', value })
      equal(planTie({ ...pod, metadata: { uid: 'one', annotations: { [tieAnnotation]: value } } }, view), undefined)
    })

    it('calls a volume fenced only when nothing can run on it without a lease', () => {
      const asking = marked(local({ 'shoal.dev/fencing': 'true' }))
      const isFenced = (users: readonly Pod[], node?: Node | null) => isFencedNow(asking, users, viewOf(asking, node))
      equal(isFenced([pod, ended(tied)]), true)
      const away = { metadata: { annotations: { [fencedPodsAnnotation]: 'old=10.244.0.2' } } }
      const reasons = [isFenced([pod, tied]), isFenced([], null), isFenced([], unreachable), isFenced([], away)]
      deepEqual(reasons, [false, false, false, false])
      equal(isFencedNow(asking, [pod], viewOf(local())), false)
      for (const storage of [marked(local()), local({ 'shoal.dev/fencing': 'true' })])
        equal(isFencedNow(storage, [], viewOf(storage)), false)
    })
  })

  it('an ephemeral volume does not tie', () => {
    const pod = { ...makeUser(''), spec: { nodeName: 'a', containers: [], volumes: [{ name: 'v', ephemeral: {} }] } }
    equal(planTie(pod, { storage: () => local(), node: makeNode, lonePublicMachine: undefined }), undefined)
  })

  it('a tie counts only for the Pod that got it', () => {
    const annotations = { [tieAnnotation]: grantedTie({ metadata: { uid: 'one' } }) }
    deepEqual(
      ['one', 'copy'].map((uid) => isTied({ metadata: { uid, annotations } })),
      [true, false],
    )
  })

  it('a public machine is alone unless there is a second one, or a second line', () => {
    const server = onInternet(makeNode('server'))
    const box = (site: string) => atHome(makeNode('box'), site)
    const guest = onInternet({ metadata: { labels: { 'shoal.dev/guest': 'true' } } })
    const alone = [
      [server],
      [box('x'), server, box('x')],
      [server, box('x'), guest],
      [server, box('x'), makeNode('new')],
    ]
    for (const nodes of alone) equal(lonePublicMachine(nodes), 'server')
    const others = [
      [box('x'), box('x')],
      [server, box('x'), box('y')],
      [server, onInternet(makeNode('two')), box('x')],
    ]
    for (const nodes of others) equal(lonePublicMachine(nodes), undefined)
  })
})
