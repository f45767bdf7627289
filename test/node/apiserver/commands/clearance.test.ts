// Each condition of the gate before the control routes, on its own. gate.test.ts tries all routes on a real server.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import type { Call } from '../../../../node/apiserver/call.ts'
import { answerCommand, type GateDeps } from '../../../../node/apiserver/commands/gate.ts'
import { serviceUnavailable } from '../../../../node/apiserver/status.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { controlPrefix } from '../../../../node/base/control.ts'
import { ApiError } from '../../../../node/client/errors.ts'
import { controlRoutes } from '../../../../node/control/routes.ts'
import type { ClientCertificate } from '../../../../node/identity/authentication.ts'
import type { RbacSource } from '../../../../node/identity/rbac.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const rbac: RbacSource = {
  clusterRole: () => undefined,
  role: () => undefined,
  clusterRoleBindings: () => [],
  roleBindings: () => [],
}
const admin = { name: 'admin', groups: ['system:masters'] }
const own: ClientCertificate = { commonName: admin.name, organizations: admin.groups, expiresMs: 0 }

const realRoutes = Object.values(controlRoutes)

describe('apiserver / commands / clearance', () => {
  let agreed: SingleAgreed
  let storage: Storage
  beforeEach(() => {
    const clock = new ManualClock()
    agreed = new SingleAgreed(clock)
    storage = new Storage({ store: agreed.store, agreed, clock })
  })

  /** Of one route of each clearance and a closed one: those that run, with their arguments. */
  async function reached(
    certificate: ClientCertificate | undefined,
    fields: Partial<Call> = {},
    routes: GateDeps['routes'] = realRoutes,
  ): Promise<string> {
    const ran: string[] = []
    for (const [method, path] of [
      ['GET', '/status'],
      ['DELETE', '/tokens/a'],
      ['GET', '/kubeconfig'],
      ['POST', '/init'],
    ] as const) {
      const body = { contentType: '', bytes: async () => new Uint8Array() }
      const call: Call = {
        method,
        path: controlPrefix + path,
        query: new URLSearchParams(),
        user: admin,
        body,
        userAgent: '',
        signal: () => AbortSignal.abort(),
        ...fields,
      }
      const run: Parameters<typeof answerCommand>[0]['run'] = async ({ route, argument }) => {
        ran.push(`${route.split('/')[1]}(${argument})`)
        throw serviceUnavailable('the test has no daemon')
      }
      await rejects(answerCommand({ rest: { rbac, storage }, routes, run }, call, certificate), ApiError)
      await rejects(answerCommand({ rest: { rbac, storage }, routes, run: undefined }, call, certificate), {
        code: 404,
      })
    }
    return ran.join(' ')
  }

  it('gives credentials only for the admin certificate itself', async () => {
    equal(await reached(own), 'status() tokens(a) kubeconfig()')
    for (const other of [undefined, { ...own, commonName: 'ann' }, { ...own, organizations: [] }])
      equal(await reached(other), 'status() tokens(a)')
    equal(await reached(own, { headers: { 'impersonate-user': admin.name } }), 'status() tokens(a)')
  })

  it('shows who is no administrator only overviews', async () =>
    equal(await reached(undefined, { user: { name: 'ann', groups: [] } }), 'status()'))

  it('serves no browser', async () => {
    const session = { cookie: '__Host-shoal-443=a.b', authorization: 'Bearer c' }
    for (const headers of [{ origin: 'https://a.test' }, { 'sec-fetch-site': 'none' }, session])
      equal(await reached(own, { headers }), '')
  })

  it("serves the dashboard's own pages only its routes, with a session and without a certificate", async () => {
    const routes = [
      { ...controlRoutes.status, isForDashboard: true as const },
      ...realRoutes.filter((one) => one !== controlRoutes.status),
    ]
    const ownPage = { 'sec-fetch-site': 'same-origin' }
    const session = { cookie: '__Host-shoal-443=a.b', authorization: 'Bearer c' }
    const headers = { ...ownPage, ...session }
    equal(await reached(undefined, { headers }, routes), 'status()')
    equal(await reached(own, { headers }, routes), '')
    for (const other of [ownPage, session, { ...session, origin: 'https://a.test' }])
      equal(await reached(undefined, { headers: other }, routes), '')
  })

  it('renews no certificate without a quorum, and serves only the owner on a peer that is behind', async () => {
    agreed.hasMajority = false
    equal(await reached(own), 'status() tokens(a)')
    storage.fresh = () => Promise.reject(serviceUnavailable('behind'))
    deepEqual([await reached(own), await reached(undefined)], ['status() tokens(a)', ''])
  })
})
