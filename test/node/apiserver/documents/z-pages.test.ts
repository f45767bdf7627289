// `/statusz` and `/flagz` in both forms, and who may read them.
import { deepEqual, equal, match } from 'node:assert/strict'
import { newestRelease, versionOf } from '../../../../node/base/releases.ts'
import { flagz } from '../../../../node/apiserver/documents/z-pages.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

describe('apiserver / z-pages', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
  })
  after(() => api.stop())

  it('tells the version of the build and the one that the cluster speaks, as text or as an object', async () => {
    api.release = '1.32'
    const versions = `^Binary version: ${versionOf(newestRelease).slice(1)}\nEmulation version: 1\\.32$`
    match((await api.http('GET', '/statusz')).text, new RegExp(versions, 'm'))
    const asked = await api.http('GET', '/statusz', {
      headers: { accept: 'application/json;v=v1beta1;g=config.k8s.io;as=Statusz' },
    })
    const { kind, apiVersion, emulationVersion } = JSON.parse(asked.text)
    deepEqual([kind, apiVersion, emulationVersion], ['Statusz', 'config.k8s.io/v1beta1', '1.32'])
  })

  it('lists the flags by name', () => {
    const answer = flagz({ startedMs: 0, nowMs: 0, release: '1.36', flags: { zone: 'a', 'api-port': '6443' } }, '*/*')
    match(answer.kind === 'text' ? String(answer.text) : '', /\n\napi-port=6443\nzone=a\n$/)
  })

  it('is for monitoring, not for everybody', async () => {
    equal((await api.http('GET', '/flagz', { as: await api.user('ann', []) })).status, 403)
    equal((await api.http('GET', '/flagz', { as: await api.user('bob', ['system:monitoring']) })).status, 200)
  })
})
