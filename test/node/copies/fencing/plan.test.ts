// Which Pods are tied to their machine, by their volumes and by where the machines stand.
import { deepEqual, equal } from 'node:assert/strict'
import { planTie, type Storage } from '../../../../node/copies/fencing/plan.ts'
import type { Volume } from '../../../../node/objects/generated/core-v1.ts'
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
    ['a claim that begins empty by itself', [recreated], false],
    ['such claims on the only public machine', [local(comesBack), recreated], true, 'a'],
    ['such a claim at home', [local(comesBack)], false, 'b'],
    ['the override', [local({ ...comesBack, 'shoal.dev/come-back-behind-one-line': 'true' })], false, 'a'],
  ]
  for (const [what, storages, expected, server] of cases) {
    it(`a Pod with ${what} is ${expected ? 'tied' : 'not tied'}`, () => equal(ties(storages, server), expected))
  }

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
