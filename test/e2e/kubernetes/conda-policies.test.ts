// Holds the real kube-apiserver and controller manager to the answers that the unit tests of admission policies ask of
// Shoal.
import { type RealServer, startRealServer } from '../../compare/real-server.ts'
import {
  checkCase,
  checkTypeWarnings,
  policyCases,
  type PolicyServer,
  prepareCase,
  untilInForce,
} from '../../support/api/policy-cases.ts'

describe('e2e / kubernetes / admission policies on the real server', function () {
  this.timeout(240_000)
  let real: RealServer
  let server: PolicyServer
  before(async () => {
    real = await startRealServer({ controllers: true })
    server = { server: real.server, mutatingVersion: 'v1beta1' }
    for (const one of policyCases) await prepareCase(server, one)
    await untilInForce(server)
  })
  after(() => real?.end())

  for (const one of policyCases) it(one.title, () => checkCase(server, one))
  it('the status of a policy names what type checking finds', () => checkTypeWarnings(server))
})
