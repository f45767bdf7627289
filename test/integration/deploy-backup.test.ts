// `shoal deploy --backup` changes a project only after a backup of its data has succeeded.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { PolicyView } from '../../node/backup/model/policy.ts'
import { deployments } from '../../node/client/resource-types.ts'
import { DeployBench } from '../support/projects/deploy-bench.ts'
import { Users } from './guards/benches/users.ts'

const status = { to: '/nas', every: '1d', saved: '2026-01-01T00:00:00Z', name: 'new.backup', volumes: 1 }
const healthy: PolicyView = { fields: { volumes: 'true' }, isSealed: true, isRequested: false, held: [], status }

describe('deploy --backup', function () {
  this.timeout(60_000)
  let project: DeployBench
  let users: Users
  before(async () => {
    project = await DeployBench.start()
    users = await Users.of(project.api)
    await project.next()
    users.folder = project.folder
    write('old')
    await users.shoal('deploy')
  })
  after(() => Promise.all([project.stop(), users.command.end()]))

  function write(image: string): void {
    const services = { web: { image, volumes: ['data:/data'] } }
    project.write('compose.yaml', JSON.stringify({ services, volumes: { data: {} } }))
  }
  async function image(): Promise<string | undefined> {
    const { spec } = await project.client.resource(deployments).get('web', project.namespace)
    return spec?.template.spec?.containers[0]?.image
  }

  /** Deploys a new image. `during` has the image at each look for a backup that takes three of them. */
  async function deploy(policy: PolicyView | undefined, ...flags: readonly string[]) {
    const during: (string | undefined)[] = []
    let isRequested = false
    project.api.routes = {
      'GET /state': () => Promise.resolve({}),
      'POST /backup/now': async () => void (isRequested = true),
      'GET /backup/policy': async () => {
        if (isRequested) isRequested = during.push(await image()) < 3
        return { policy: policy === undefined ? undefined : { ...policy, isRequested } }
      },
    }
    write('new')
    const { status: exit, out, err } = await users.run('deploy', ['--backup', ...flags])
    return { exit, during, out: out.join('\n'), err: err.join('\n') }
  }

  for (const [title, policy, said] of [
    ['without a policy', undefined, /no backup policy/],
    ['if the policy has no volumes', { ...healthy, fields: {} }, /a policy that has the project's data/],
    ['if the backup fails', { ...healthy, status: { ...status, failed: 'now', reason: 'full' } }, /failed: full/],
  ] as const) {
    it(`changes nothing ${title}`, async () => {
      const { exit, err } = await deploy(policy)
      match(err, said)
      deepEqual([exit === 0, await image()], [false, 'old'])
    })
  }

  it('makes no backup for --diff, and otherwise waits for it', async () => {
    deepEqual((await deploy(healthy, '--diff')).during, [])
    const { exit, during, out, err } = await deploy(healthy)
    deepEqual([exit, during, await image()], [0, ['old', 'old', 'old'], 'new'])
    match(err, /new\.backup is there/)
    equal(out.includes('backup'), false)
  })
})
