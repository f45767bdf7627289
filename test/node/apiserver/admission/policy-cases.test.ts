// Mutating and validating policies give the answers of the real server, and a mutation cannot make more than a request
// may hold.
import { match } from 'node:assert/strict'
import { policyStatusController } from '../../../../node/works/policy-status.ts'
import { Server } from '../../../compare/server.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { startControllers } from '../../../support/controllers/fixture-controllers.ts'
import {
  checkCase,
  checkTypeWarnings,
  policyCases,
  type PolicyServer,
  prepareCase,
} from '../../../support/api/policy-cases.ts'

describe('apiserver / admission / policies at work', function () {
  this.timeout(60_000)
  let fixture: ApiFixture
  let server: PolicyServer
  before(async () => {
    fixture = await ApiFixture.start()
    server = { server: new Server(fixture.kubeconfig(fixture.admin)), mutatingVersion: 'v1' }
  })
  after(async () => {
    server.server.close()
    await fixture.stop()
  })

  for (const one of policyCases) {
    it(one.title, async () => {
      await prepareCase(server, one)
      await checkCase(server, one)
    })
  }

  it('a value that holds another many times over is refused at once', async () => {
    const root = '/apis/admissionregistration.k8s.io/v1'
    const variables = Array.from({ length: 40 }, (_, at) => ({
      name: `v${at}`,
      expression: at === 0 ? "'x'" : `dyn([variables.v${at - 1}, variables.v${at - 1}])`,
    }))
    const spec = {
      matchConstraints: {
        resourceRules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'] }],
      },
      reinvocationPolicy: 'Never',
      variables,
      mutations: [
        { patchType: 'ApplyConfiguration', applyConfiguration: { expression: 'Object{data: variables.v39}' } },
      ],
    }
    const metadata = { name: 'doubling' }
    await fixture
      .transport()
      .send({ method: 'POST', path: `${root}/mutatingadmissionpolicies`, body: { metadata, spec } })
    await fixture.transport().send({
      method: 'POST',
      path: `${root}/mutatingadmissionpolicybindings`,
      body: { metadata, spec: { policyName: 'doubling' } },
    })
    const { body } = await server.server.send({
      method: 'POST',
      path: '/api/v1/namespaces/default/secrets',
      body: { metadata },
    })
    match(JSON.stringify(body), /the result is larger than \d+ bytes/)
  })

  it('the status of a policy names what type checking finds', async () => {
    const controllers = await startControllers(fixture, [policyStatusController])
    try {
      await checkTypeWarnings(server)
    } finally {
      await controllers.stop()
    }
  })
})
