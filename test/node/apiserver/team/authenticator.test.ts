// A personal kubeconfig, and a session made of it or at a provider, count only as long as the cluster says so.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { Authenticator, mayLapse, sessionUserOf } from '../../../../node/apiserver/team/authenticator.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createTokenKey } from '../../../../node/identity/ca.ts'
import { signToken, tokenIssuer, Tokens } from '../../../../node/identity/tokens.ts'
import type { User } from '../../../../node/identity/users.ts'
import { authenticationSetting, settingKey } from '../../../../node/objects/team/settings.ts'
import { putJson } from '../../../../node/peer/records.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { TestProvider } from '../../../support/identity/oidc-provider.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { kubeconfigsMost } from '../../../../node/apiserver/team/limits.ts'

const key = createTokenKey()
const lifeMs = 60_000

describe('apiserver / team / authenticator', () => {
  let clock: ManualClock
  let agreed: SingleAgreed
  let tokens: Tokens
  let authenticator: Authenticator

  const userOf = (token?: string, path = '/api'): Promise<User> =>
    authenticator.user(
      { certificate: undefined, authorization: token === undefined ? undefined : `Bearer ${token}` },
      path,
    )
  const configure = (configuration: object): Promise<unknown> =>
    agreed.commit({
      conditions: [],
      writes: [
        putJson(settingKey(authenticationSetting.name), {
          metadata: {},
          data: {
            [authenticationSetting.file]: JSON.stringify({
              apiVersion: 'apiserver.config.k8s.io/v1',
              kind: 'AuthenticationConfiguration',
              ...configuration,
            }),
          },
        }),
      ],
    })

  async function sessionOf(token: string): Promise<string> {
    const bearer = await authenticator.verify(token, [tokenIssuer])
    ok(bearer)
    return (await tokens.issueSession(sessionUserOf(bearer), 3600))?.token ?? ''
  }

  async function addKubeconfig() {
    const madeMs = clock.wallMs()
    const made = await authenticator.kubeconfigs.add({
      user: 'ann',
      groups: [],
      by: 'admin',
      madeMs,
      expiresMs: madeMs + lifeMs,
    })
    ok(made)
    return made
  }

  beforeEach(() => {
    clock = new ManualClock(Date.now())
    agreed = new SingleAgreed(clock)
    tokens = new Tokens({
      clock,
      keys: () => [key],
      sign: async (_keyId, input) => signToken(key.privateKey, input),
      random: { uid: () => 'id' },
      uidOf: () => 'uid',
    })
    authenticator = new Authenticator({
      isSetBack: () => false,
      tokens,
      clock,
      storage: new Storage({ store: agreed.store, agreed, clock }),
      outdated: async (certificate) => (certificate?.commonName === 'a' ? 'its machine was removed' : undefined),
      release: () => '1.36',
      logger: silentLogger,
      metrics: noMetrics,
    })
  })

  for (const [when, end, code] of [
    ['it has expired', () => clock.advance(lifeMs), 401],
    ['it is revoked', (id: string) => authenticator.kubeconfigs.remove(id), 401],
    ['this peer cannot know whether it is revoked', () => (agreed.hasMajority = false), 503],
  ] as const) {
    it(`refuses a kubeconfig and its sessions when ${when}`, async () => {
      const { token, record } = await addKubeconfig()
      const credentials = [token, await sessionOf(token)]
      for (const one of credentials) equal((await userOf(one)).name, 'ann')
      await end(record.id)
      for (const one of credentials) await rejects(userOf(one), { code })
    })
  }

  it('takes a kubeconfig only with its secret, and only for the API', async () => {
    const { token, record } = await addKubeconfig()
    equal(await authenticator.review(`shoal.${record.id}.wrong`, [tokenIssuer]), undefined)
    equal(await authenticator.review(token, ['vault']), undefined)
    agreed.hasMajority = false
    await rejects(authenticator.review(token, [tokenIssuer]), { code: 503 })
  })

  it('forgets expired kubeconfigs, and says whether it has revoked one', async () => {
    const expired = await addKubeconfig()
    clock.advance(lifeMs)
    const valid = await addKubeconfig()
    deepEqual(await Promise.all([expired, valid].map(({ record }) => authenticator.kubeconfigs.remove(record.id))), [
      false,
      true,
    ])
  })

  it('refuses an unknown token and an outdated certificate', async () => {
    await rejects(userOf('a.b.c'), { code: 401 })
    await rejects(
      authenticator.user(
        { certificate: { commonName: 'a', organizations: [], expiresMs: 0 }, authorization: undefined },
        '/',
      ),
      /its machine was removed/,
    )
  })

  describe('with a certificate', () => {
    const id = '0123456789ab'
    const showing = (more: object = {}, authorization?: string): Promise<User> => {
      const admin = { commonName: 'admin', organizations: [], fingerprint: `${id}cdef`, expiresMs: clock.wallMs() }
      return authenticator.user({ certificate: { ...admin, ...more }, authorization }, '/api')
    }

    it('takes it without a quorum, unless it is known to be revoked', async () => {
      const session = await tokens.issueSession(await showing(), 60)
      const account = { namespace: 'shop', name: 'robot', uid: 'uid' }
      const issued = await tokens.issue({ ...account, through: id }, [tokenIssuer], 60)
      const unrelated = await tokens.issue(account, [tokenIssuer], 60)
      await authenticator.records.revoke(id, true)
      agreed.hasMajority = false
      equal((await showing({ fingerprint: 'ff' })).name, 'admin')
      await rejects(showing(), /was revoked/)
      await rejects(showing({ fingerprint: 'ff', alternativeNames: `URI:shoal://credential/${id}` }), /was revoked/)
      for (const one of [session, issued])
        await rejects(authenticator.verify(one?.token ?? '', [tokenIssuer]), /was revoked/)
      equal(mayLapse(await userOf(unrelated?.token)), false)
    })

    it('calls it expired, also on an open connection, unless a node or a valid token comes with it', async () => {
      const expired = { expiresMs: clock.wallMs() - 1 }
      const unverified = { ...expired, commonName: '', isUnverified: true }
      for (const one of [expired, unverified]) await rejects(showing(one), /certificate expired at/)
      equal((await showing({ ...expired, organizations: ['system:nodes'] })).name, 'admin')
      equal((await showing(unverified, `Bearer ${(await addKubeconfig()).token}`)).name, 'ann')
    })
  })

  it('keeps anonymous requests to the paths that are open', async () => {
    await configure({ anonymous: { enabled: true, conditions: [{ path: '/livez' }] } })
    equal((await userOf(undefined, '/livez')).name, 'system:anonymous')
    await rejects(userOf(), { code: 401 })
    equal((await userOf((await tokens.issueSession({ name: 'bob', groups: [] }, 60))?.token)).name, 'bob')
  })

  describe('with a provider', () => {
    let provider: TestProvider
    before(async () => void (provider = await TestProvider.start()))
    after(() => provider.stop())

    it('takes its tokens for the API, and ends their sessions when it is removed', async () => {
      await configure(provider.configuration())
      const token = await provider.token()
      const session = await sessionOf(token)
      equal(await authenticator.verify(token, ['vault']), undefined)
      await rejects(userOf(await provider.token({ aud: 'other' })), /another audience/)
      agreed.hasMajority = false
      equal((await userOf(session)).name, 'oidc:ann@example.org')
      agreed.hasMajority = true
      await configure({})
      await rejects(userOf(session), /no longer believes the provider/)
    })
  })

  it('makes no more kubeconfigs than its limit', async () => {
    const { record } = await addKubeconfig()
    authenticator.kubeconfigs.all = () => Array.from({ length: kubeconfigsMost }, () => record)
    equal(await authenticator.kubeconfigs.add(record), undefined)
  })
})
