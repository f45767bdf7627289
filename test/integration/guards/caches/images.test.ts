// An image or a login that is cached for one user or registry is not given to another.
import { fail } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger as logger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Logins } from '../../../../node/deploy/registries/logins.ts'
import { storeLogin } from '../../../../node/deploy/registries/stored-logins.ts'
import { Lookups } from '../../../../node/images/lookups.ts'
import type { Holders } from '../../../../node/images/peers.ts'
import { runtimeError } from '../../../../node/kubelet/errors.ts'
import { Images } from '../../../../node/kubelet/images/images.ts'
import type { PullCredentials } from '../../../../node/kubelet/images/pull-rights.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { assertSeparate, forTenants, tenants } from './tenants.ts'

const registry = 'registry.test'
const imageOf = (site: string): string => `${registry}/${site}:1`
const loginOf = (username: string) => ({ username, password: `of ${username}` })
const unasked = (): never => fail('there is no other node')

/** Its registry gives each user one image. */
class PrivateRuntime extends FakeRuntime {
  override async pullImage(image: string, login?: PullCredentials): Promise<string> {
    if (tenants.some(({ user, site }) => image === imageOf(site) && login?.username === user))
      return super.pullImage(image)
    throw runtimeError.make({ call: 'PullImage', notFound: false, reason: '401 Unauthorized' })
  }
}

describe('guards / caches / images', () => {
  const clock = new ManualClock()
  let folder: string
  let images: Images
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-image-caches-'))
    const options = { ctrPath: 'false', endpoint: '', archivesDirectory: folder, dataDirectory: folder }
    images = new Images({ runtime: new PrivateRuntime(clock), clock, logger }, options)
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  it('running pulls, failed pulls, and the rights to pulled images', () =>
    assertSeparate(async (user, site) => {
      const credentials = [{ ...loginOf(user), secretUid: user }]
      return (await images.ensure(`pod-of-${user}`, { image: imageOf(site) }, credentials, () => {})).ok
    }))

  it('running lookups of images', async () => {
    const client = createClient(new FakeApi())
    await forTenants(({ user }) => storeLogin({ client, namespace: user }, registry, loginOf(user)))
    const peers: Holders = {
      self: 'ant',
      alive: () => [],
      candidates: () => [],
      onChange: () => () => {},
      holdings: unasked,
      keep: unasked,
      read: unasked,
    }
    images.archives.text = async () => undefined
    const lookups = new Lookups({ client, images, peers, clock, nodeCredentials: async () => [] })
    await assertSeparate(async (user, site) => {
      const bytes = async () => Buffer.from(JSON.stringify({ image: imageOf(site), pull: true }))
      const call = {
        method: 'POST',
        path: '',
        query: new URLSearchParams(),
        user: { name: user, groups: [] },
        userAgent: '',
        signal: () => new AbortController().signal,
        body: { contentType: '', bytes },
      }
      return !JSON.stringify(await lookups.answer(call, user)).includes('401 Unauthorized')
    })
  })

  it("the command's registry logins, and the consent to store them", async () => {
    const auths = Object.fromEntries(
      tenants.map(({ user, site }) => [`${site}.test`, { auth: btoa(`${user}:secret`) }]),
    )
    writeFileSync(join(folder, 'config.json'), JSON.stringify({ auths }))
    const logins = await forTenants(
      ({ user, site }) =>
        new Logins({
          client: createClient(new FakeApi()),
          namespace: site,
          environment: { HOME: folder, DOCKER_CONFIG: folder },
          consents: async (_, username) => username === user,
          ensureNamespace: async () => {},
          say: () => {},
          warn: () => {},
        }),
    )
    await assertSeparate((user, site) => logins[user].offer(`${site}.test`))
  })
})
