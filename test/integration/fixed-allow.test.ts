// A project's user cannot remove or widen the `allow` that an administrator has set, by any command or request. The
// command, the API server and the controllers are real.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseKubeconfig } from '../../node/cli/kubeconfig.ts'
import { ingresses, services } from '../../node/client/resource-types.ts'
import type { JsonObject } from '../../node/objects/json.ts'
import { allowlistAnnotation } from '../../node/objects/services/allowed-clients.ts'
import { highestLevel } from '../../node/peer/limits.ts'
import { fixedAllowLevel } from '../../protocol/base/levels.ts'
import { bearing } from '../support/identity/team.ts'
import { DeployBench } from '../support/projects/deploy-bench.ts'
import { Users } from './guards/benches/users.ts'

const office = '192.0.2.0/24'
const refused = /an administrator has limited/
const servicePath = '/api/v1/@/services'
const ingressPath = '/apis/networking.k8s.io/v1/@/ingresses'

describe('a fixed allow', function () {
  this.timeout(120_000)
  let project: DeployBench
  let users: Users
  let token = ''

  before(async () => {
    project = await DeployBench.start()
    users = await Users.of(project.api)
  })
  beforeEach(() => {
    project.next()
    project.api.featureLevel = highestLevel
  })
  after(() => Promise.all([project.stop(), users.command.end()]))

  const host = (): string => `${project.namespace}.example.org`
  const grant = (...words: string[]): Promise<string> => users.shoal('grant', project.namespace, ...words)

  function compose(allow: string, image = 'one', port = 8080): void {
    const web = { image, ports: [`${port}:80`], 'x-shoal': { allow, host: host(), port: 80 } }
    project.write('compose.yaml', JSON.stringify({ services: { web } }))
    users.folder = project.folder
  }

  async function deploy(...settings: Parameters<typeof compose>): Promise<void> {
    compose(...settings)
    await users.shoal('deploy', '--yes')
  }

  /** Returns what the command says. */
  async function addUser(): Promise<string> {
    const { out, err } = await users.run('user add', ['ci', '--project', project.namespace])
    writeFileSync(join(users.command.directory, 'ci'), out.join('\n'))
    token = (await parseKubeconfig(out.join('\n'), 'ci')).token ?? ''
    return err.join('\n')
  }

  /** Returns the error of a command of the project's user; empty if it has succeeded. */
  async function asUser(command: string, ...args: string[]): Promise<string> {
    const { status, err } = await users.run(command, [...args, '--kubeconfig', join(users.command.directory, 'ci')])
    return status === 0 ? '' : err.join('\n')
  }

  /** The same for a request. */
  async function send(method: string, path: string, body: JsonObject = {}): Promise<string> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const request = {
      anonymous: true,
      headers: { ...bearing(token), 'content-type': type },
      body: JSON.stringify(body),
    }
    const { status, text } = await project.api.http(
      method,
      path.replace('@', `namespaces/${project.namespace}`),
      request,
    )
    return status < 300 ? '' : text
  }

  async function assertLimited(): Promise<void> {
    const { client, namespace } = project
    const service = await client.resource(services).get('web-published', namespace)
    const ingress = await client.resource(ingresses).get('web', namespace)
    deepEqual(service.spec?.loadBalancerSourceRanges, [office])
    equal(ingress.metadata.annotations?.[allowlistAnnotation], office)
  }

  it('holds against deploy, undeploy, rollback and undo, and lets the user deploy within it', async () => {
    await deploy('all')
    await deploy(office)
    match(await addUser(), /cannot widen its allow: 8080=192.0.2.0\/24 shop\d+.example.org\/=192.0.2.0\/24/)
    match(await asUser('rollback', '1'), refused)
    match(await asUser('undo', '--yes'), /FORBIDDEN/)
    for (const wider of ['all', 'site', '192.0.2.0/23']) {
      compose(wider, 'two')
      match(await asUser('deploy', '--yes'), refused, wider)
    }
    await assertLimited()
    deepEqual(await project.running(), ['web:one'])
    equal(await asUser('undeploy', '--yes'), '')
    match(await asUser('deploy', '--yes'), refused)
    for (const within of ['192.0.2.0/25', office]) {
      compose(within, 'two')
      equal(await asUser('deploy', '--yes'), '', within)
    }
    await assertLimited()
  })

  it('holds against edits, second objects, and objects that are deleted and created again', async () => {
    await deploy(office)
    await addUser()
    const unlisted = { metadata: { annotations: { [allowlistAnnotation]: null } } }
    const withSite = { metadata: { annotations: { 'shoal.dev/allow-site': 'true' } } }
    match(await send('PATCH', `${servicePath}/web-published`, { spec: { loadBalancerSourceRanges: null } }), refused)
    match(await send('PATCH', `${servicePath}/web-published`, withSite), refused)
    for (const patch of [unlisted, withSite]) match(await send('PATCH', `${ingressPath}/web`, patch), refused)
    match(await send('PATCH', '/api/v1/@', { metadata: { annotations: { 'shoal.dev/allow': null } } }), /forbidden/)
    await assertLimited()

    const backend = { service: { name: 'web-http', port: { number: 80 } } }
    const createsOpen = async (name: string): Promise<void> => {
      const spec = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port: 8080 }] }
      const metadata = { name, annotations: { 'shoal.dev/on-peers': 'true' } }
      match(await send('POST', servicePath, { metadata, spec }), refused)
      for (const [to, path] of [
        [host(), '/'],
        [host(), '/x'],
        ['other.example.org', '/'],
      ]) {
        const rules = [{ host: to, http: { paths: [{ path, pathType: 'Prefix', backend }] } }]
        match(await send('POST', ingressPath, { metadata, spec: { rules } }), refused)
      }
      const containers = [{ name, image: 'one', ports: [{ containerPort: 80, hostPort: 8080 }] }]
      match(await send('POST', '/api/v1/@/pods', { metadata, spec: { containers } }), refused)
    }
    await createsOpen('second')
    for (const path of [`${servicePath}/web-published`, `${ingressPath}/web`]) equal(await send('DELETE', path), '')
    await grant('--confine')
    await createsOpen('web-published')
  })

  it('holds for the Pods of a ReplicaSet, which a controller creates', async () => {
    await deploy(office)
    await addUser()
    const containers = [{ name: 'main', image: 'one', ports: [{ containerPort: 80, hostPort: 8080 }] }]
    const body = { metadata: { name: 'made' }, spec: { containers } }
    const path = `/api/v1/namespaces/${project.namespace}/pods`
    for (const transport of [project.api.controllersTransport(), project.api.transport()])
      match(String(await transport.send({ method: 'POST', path, body }).catch((error: unknown) => error)), refused)
  })

  it("follows an administrator's deployments and rollbacks, and forgets what they have closed", async () => {
    await deploy('all')
    await addUser()
    await grant('port=9090')
    await deploy(office, 'one', 9090)
    deepEqual((await grant()).match(/allow=.*/g), [`allow=9090=${office}`, `allow=${host()}/=${office}`])
    match(await asUser('rollback'), refused)
    await users.shoal('rollback')
    deepEqual((await grant()).match(/allow=.*/g), ['allow=8080=all', `allow=9090=${office}`, `allow=${host()}/=all`])
  })

  it('warns while a node would not enforce it', async () => {
    await deploy(office)
    project.api.featureLevel = fixedAllowLevel - 1
    match(await addUser(), /holds only once all nodes run this release/)
    project.api.featureLevel = fixedAllowLevel
    doesNotMatch((await users.run('grant', [project.namespace, 'allow=1=site'])).err.join(), /holds only/)
  })

  it("a user's own allow is not fixed", async () => {
    await deploy('all')
    doesNotMatch(await addUser(), /allow:/)
    for (const allow of [office, 'all']) {
      compose(allow)
      equal(await asUser('deploy', '--yes'), '')
    }
  })

  it('`shoal grant` sets, lists, widens and revokes it', async () => {
    await deploy('all')
    await addUser()
    const { err, out } = await users.run('grant', [project.namespace, `allow=8080=${office}`])
    deepEqual(out, ['port=8080', `allow=8080=${office}`, `allow=${host()}/=all`])
    match(err.join('\n'), /8080 stays open to all until it is deployed.*\n.*through what is open to all/)
    compose('all', 'one', 9090)
    match(await grant('port=9090', 'port=8080'), /allow=8080=192.*\nallow=9090=all/)
    equal(await asUser('deploy', '--yes'), '')
    compose('all')
    const [, remedy = ''] = /shoal grant \S+ (\S+)/.exec(await asUser('deploy', '--yes')) ?? []
    equal(remedy, 'allow=8080=all')
    doesNotMatch(await grant(remedy), /allow=/)
    equal(await asUser('deploy', '--yes'), '')
    await grant('allow=8080=site')
    notEqual(await asUser('grant', project.namespace, '--revoke', 'allow=8080=site'), '')
    doesNotMatch(await grant('--revoke', 'allow=8080=site'), /allow=/)
    for (const wrong of [['allow=8080'], ['allow=8080=nobody'], ['--revoke', 'allow=1=site']])
      equal((await users.run('grant', [project.namespace, ...wrong])).status, 2)
  })
})
