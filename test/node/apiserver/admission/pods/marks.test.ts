// Who may write the marks of tied and retained Pods, and what a retained Pod uses of a quota.
import { equal, rejects } from 'node:assert/strict'
import { createClient } from '../../../../../node/client/client.ts'
import { pods } from '../../../../../node/client/resource-types.ts'
import { controllersUser, mastersGroup, nodesGroup, type User } from '../../../../../node/identity/users.ts'
import type { Pod } from '../../../../../node/objects/generated/core-v1.ts'
import { retainedAnnotation, retainedValue } from '../../../../../node/objects/pods/retention.ts'
import { grantedTie, isTied, tieAnnotation } from '../../../../../node/objects/pods/tie.ts'
import { administrator, ApiFixture } from '../../../../support/api/api-fixture.ts'

const controller: User = { name: controllersUser, groups: [mastersGroup] }
const kubelet: User = { name: 'system:node:n1', groups: [nodesGroup] }
const namespace = '/api/v1/namespaces/default'

describe('apiserver / admission / marks of Pods', () => {
  let fixture: ApiFixture
  beforeEach(async () => {
    fixture = await ApiFixture.start()
  })
  afterEach(() => fixture.stop())

  const podsAs = (user: User) => createClient(fixture.server.transport(user)).resource(pods)
  const spec = { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }] }
  const create = (name: string, metadata: Pod['metadata'] = {}): Promise<Pod> =>
    podsAs(administrator).create({ metadata: { ...metadata, name, namespace: 'default' }, spec })

  async function write(user: User, mark: string, value: string | null): Promise<string | undefined> {
    const patch = { metadata: { annotations: { [mark]: value } } }
    const pod = await podsAs(user).patch('a', 'default', patch, user === administrator ? {} : { subresource: 'status' })
    return pod.metadata.annotations?.[mark]
  }

  it('only the controller grants and revokes a tie, and a user cannot confirm for the kubelet', async () => {
    const tie = grantedTie(await create('a'))
    const revoked = `${tie} revoked`
    for (const user of [administrator, kubelet]) equal(await write(user, tieAnnotation, tie), undefined)
    for (const value of [tie, revoked]) equal(await write(controller, tieAnnotation, value), value)
    for (const user of [administrator, kubelet]) equal(await write(user, tieAnnotation, tie), revoked)
    equal(await write(administrator, tieAnnotation, null), revoked)
    equal(await write(kubelet, tieAnnotation, null), undefined)
  })

  it('a new Pod cannot bring a tie by choosing its uid', async () => {
    const uid = '11111111-1111-4111-8111-111111111111'
    const annotations = { [tieAnnotation]: grantedTie({ metadata: { uid } }) }
    equal(isTied(await create('a', { uid, annotations })), false)
  })

  it('a Pod leaves its quota to its replacement only while the controller retains it', async () => {
    const body = { metadata: { name: 'q' }, spec: { hard: { pods: '1', 'count/pods': '1' } } }
    await fixture.transport().send({ method: 'POST', path: `${namespace}/resourcequotas`, body })
    const mark = retainedValue(await create('a'), 'until-return')
    for (const user of [administrator, kubelet]) equal(await write(user, retainedAnnotation, mark), undefined)
    await rejects(create('b'), /exceeded quota/)
    await write(controller, retainedAnnotation, mark)
    for (const user of [administrator, kubelet]) equal(await write(user, retainedAnnotation, null), mark)
    await rejects(podsAs(administrator).patch('a', 'default', {}, { subresource: 'resize' }), /cannot be resized/)
    await create('b', { annotations: { [retainedAnnotation]: mark } })
    await rejects(create('c'), /used: count\/pods=1,pods=1/)
    equal(await write(controller, retainedAnnotation, null), undefined)
    await rejects(create('c'), /used: count\/pods=2,pods=2/)
  })
})
