// How `shoal deploy` chooses images, against Debian's docker-registry and the real API server and controllers. The peer
// has no container runtime here; test/e2e/sites/registry.test.ts covers its side.
import { deepEqual, equal, match, ok, rejects, throws } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import { checkPullFlag, obtainImages } from '../../node/cli/deploying/images.ts'
import { withConnection } from '../../node/cli/deploying/connection.ts'
import type { DeployFlags } from '../../node/cli/deploying/flags.ts'
import { createClient } from '../../node/client/client.ts'
import { deployments } from '../../node/client/resource-types.ts'
import type { Transport } from '../../node/client/types.ts'
import { readProject } from '../../node/deploy/compose/project.ts'
import { convert } from '../../node/deploy/convert/convert.ts'
import { pullFailed } from '../../node/deploy/registries/errors.ts'
import { mayGetLogin, readFromRegistry } from '../../node/deploy/registries/registry.ts'
import { deleteLogins, readStoredLogin, storeLogin } from '../../node/deploy/registries/stored-logins.ts'
import { deploy as rollOut } from '../../node/deploy/rollout/deploy.ts'
import { readOwn } from '../../node/deploy/rollout/ownership.ts'
import { loginSecretName, type LookupResult } from '../../node/images/model/lookup.ts'
import { TestCommand } from '../support/cli/command.ts'
import { DockerRegistry, registryAuth, registryLogin } from '../support/images/docker-registry.ts'
import { reservePort } from '../support/network/ports.ts'
import { DeployBench, hurriedClock } from '../support/projects/deploy-bench.ts'

const { signal } = new AbortController()
const servers: Server[] = []
let registry: DockerRegistry

async function listen(address: string, listener: RequestListener): Promise<string> {
  const port = await reservePort()
  const server = createServer(listener).listen(port, address)
  servers.push(server)
  await once(server, 'listening')
  return `${address}:${port}`
}

const push = (version: string): Promise<string> =>
  registry.push('app', 'latest', (architecture) => ({ User: architecture, Cmd: [version], Volumes: { '/data': {} } }))

describe('integration / registries', () => {
  before(async () => {
    registry = await DockerRegistry.start()
  })
  after(async () => {
    for (const server of servers) server.close()
    await registry.stop()
  })

  describe('reading an image', () => {
    const read = (host: string, login = registryLogin) =>
      readFromRegistry({ image: `${host}/app`, architecture: 'amd64', login, signal })
    let digest: string
    before(async () => {
      digest = await push('1')
    })

    /** A registry that asks for tokens of a service at this address, and the authorizations that the service gets. */
    async function withTokens(address: string): Promise<{ readonly host: string; readonly seen: readonly unknown[] }> {
      const seen: unknown[] = []
      const service = await listen(address, (request, response) => {
        seen.push(request.headers.authorization)
        response.end('{"token":"granted"}')
      })
      const port = await reservePort()
      await registry.serve(port, { auth: { silly: { realm: `http://${service}/token`, service: 'test' } } })
      return { host: `127.0.0.1:${port}`, seen }
    }

    it('gives the digest of the index, and the configuration for the architecture', async () => {
      const found = await read(registry.host)
      deepEqual([found.digest, found.config.user, found.config.volumes], [digest, 'amd64', ['/data']])
      await rejects(read(registry.host, { username: 'ann', password: 'wrong' }), /access denied/)
    })

    it("exchanges the login for a token, but only in the registry's domain", async () => {
      const own = await withTokens('127.0.0.1')
      equal((await read(own.host)).digest, digest)
      deepEqual(own.seen, [`Basic ${registryAuth}`])
      const foreign = await withTokens('127.0.0.2')
      await rejects(read(foreign.host), /another host/)
      deepEqual(foreign.seen, [])
      const services = [
        'https://auth.example.org',
        'https://example.org',
        'http://example.org',
        'https://badexample.org',
      ]
      const allowed = services.filter((service) => mayGetLogin(new URL(service), new URL('https://r.example.org')))
      deepEqual(allowed, services.slice(0, 2))
      ok(!mayGetLogin(new URL('https://other.test'), new URL('https://registry.test')))
    })

    it('gives up on a registry that does not answer', async () => {
      await rejects(read(await listen('127.0.0.1', () => undefined)), /no response within 5 s/)
    })

    it('sends no login after a redirect to another server', async () => {
      const seen: unknown[] = []
      const other = await listen('127.0.0.1', (request, response) => {
        seen.push(request.headers.authorization)
        response.writeHead(401, { 'www-authenticate': 'Basic' }).end()
      })
      const redirecting = await listen('127.0.0.1', ({ headers }, response) => {
        response.writeHead(headers.authorization === undefined ? 401 : 307, { location: `http://${other}/` }).end()
      })
      await rejects(read(redirecting), /access denied/)
      deepEqual(seen, [undefined])
    })
  })

  describe('deploying', () => {
    const command = new TestCommand()
    const consent = { withRegistryAuth: true } as const
    let bench: DeployBench
    let image: string
    let first: string
    let onPeer: LookupResult | undefined
    before(async () => {
      bench = await DeployBench.start()
      image = `${registry.host}/app`
    })
    beforeEach(async () => {
      bench.next()
      bench.write('config.json', JSON.stringify({ auths: { [registry.host]: { auth: registryAuth } } }))
      onPeer = { state: 'absent', reason: 'no route' }
      first = await push('1')
    })
    after(() => Promise.all([bench.stop(), command.end()]))

    const withLookups = (transport: Transport): Transport => ({
      watch: (...args) => transport.watch(...args),
      send: (request) =>
        onPeer !== undefined && request.path.endsWith('/lookup')
          ? Promise.resolve({ ...onPeer, architecture: 'amd64', hasRegistrySettings: false })
          : transport.send(request),
    })

    function deploy(
      services: object,
      flags: DeployFlags = {},
    ): Promise<{ readonly hasChanged: boolean; readonly said: string }> {
      bench.write('compose.yaml', JSON.stringify({ services }))
      const project = readProject({ folder: bench.folder, environment: {} })
      const lines: string[] = []
      const environment = {
        KUBECONFIG: `${bench.api.directory}/config`,
        DOCKER_CONFIG: bench.folder,
        PATH: bench.folder,
        CI: '1',
      }
      const context = { ...command.context, environment, err: (line: string) => void lines.push(line) }
      return withConnection(context, {}, async (direct) => {
        const connection = { ...direct, client: createClient(withLookups(direct.transport)), clock: hurriedClock() }
        const wanted = convert(project)
        const converting = { live: await readOwn(bench, wanted) }
        const options = await obtainImages({ context, flags, project, converting, wanted, connection, signal })
        const deps = { ...connection, signal, explain: () => Promise.resolve() }
        const { hasChanged } = await rollOut(convert(project, options), deps, { timeoutMs: undefined, goesBack: true })
        return { hasChanged, said: lines.join('\n') }
      })
    }

    const podOf = async (name: string) =>
      (await bench.client.resource(deployments).get(name, bench.namespace)).spec?.template.spec
    const imageOf = async (name: string) => (await podOf(name))?.containers[0]?.image

    it('keeps a digest until --pull or pull_policy asks for a newer one, and gives it to a new service', async () => {
      await deploy({ web: { image } }, consent)
      const second = await push('2')
      equal((await deploy({ web: { image } })).hasChanged, false)
      const services = { web: { image }, worker: { image }, eager: { image, pull_policy: 'always' } }
      await deploy(services)
      deepEqual(
        await Promise.all(Object.keys(services).map(imageOf)),
        [first, first, second].map((digest) => `${image}@${digest}`),
      )
      equal((await deploy(services)).hasChanged, false)
      await deploy(services, { pull: true })
      equal(await imageOf('web'), `${image}@${second}`)
      throws(() => checkPullFlag({ pull: true }, ['always']), /without a value/)
    })

    it('stores a login only with consent, and replaces it without a restart', async () => {
      match((await deploy({ web: { image } }, { yes: true })).said, /needs a login.*--with-registry-auth/)
      await deploy({ web: { image } }, { ...consent, diff: true })
      equal(await readStoredLogin(bench, registry.host), undefined)
      await deploy({ web: { image } }, consent)
      deepEqual((await podOf('web'))?.imagePullSecrets, [{ name: loginSecretName(registry.host) }])
      await storeLogin(bench, registry.host, { username: 'ann', password: 'expired' })
      equal((await deploy({ web: { image } }, consent)).hasChanged, false)
      deepEqual(await readStoredLogin(bench, registry.host), registryLogin)
      await deleteLogins(bench)
      equal(await readStoredLogin(bench, registry.host), undefined)
    })

    it('stores the login for a public image only when told to, and keeps using it', async () => {
      const port = await reservePort()
      await registry.serve(port, { auth: {} })
      const host = `127.0.0.1:${port}`
      bench.write('config.json', JSON.stringify({ auths: { [host]: { auth: registryAuth } } }))
      const services = { web: { image: `${host}/app` } }
      await deploy(services)
      equal(await readStoredLogin(bench, host), undefined)
      await deploy(services, consent)
      deepEqual(await readStoredLogin(bench, host), registryLogin)
      deepEqual((await podOf('web'))?.imagePullSecrets, [{ name: loginSecretName(host) }])
      await push('2')
      await deploy(services, { pull: true })
      deepEqual((await podOf('web'))?.imagePullSecrets, [{ name: loginSecretName(host) }])
    })

    it('renews a login although the digest is gone, but not with one that is refused', async () => {
      await deploy({ web: { image } }, consent)
      await push('2')
      await registry.delete('app', first)
      await storeLogin(bench, registry.host, { username: 'ann', password: 'expired' })
      equal((await deploy({ web: { image } }, consent)).hasChanged, false)
      bench.write('config.json', JSON.stringify({ auths: { [registry.host]: { auth: btoa('ann:wrong') } } }))
      match((await deploy({ web: { image } }, consent)).said, /cannot verify your login.*access denied/)
      deepEqual(await readStoredLogin(bench, registry.host), registryLogin)
    })

    it('names the commands that store a login', async () => {
      bench.write('config.json', '{}')
      match((await deploy({ web: { image } })).said, /access denied.*docker login 127.*--with-registry-auth/)
    })

    it('leaves a service that was deployed by tag as it is until it changes, and announces its new volume', async () => {
      const services = { web: { image }, job: { image, deploy: { mode: 'replicated-job' } } }
      await bench.deploy(services)
      const unchanged = await deploy(services)
      equal(unchanged.hasChanged, false)
      match(unchanged.said, /web has no volume at \/data/)
      const changed = await deploy({ ...services, web: { image, command: 'other' } })
      match(changed.said, /web gets a new volume at \/data/)
      equal(await imageOf('web'), `${image}@${first}`)
      deepEqual(
        (await bench.keys()).filter((key) => key.startsWith('persistent')),
        ['persistentvolumeclaim/web-data'],
      )
    })

    it('deploys an image that it cannot read by its tag, with the volume that the service had', async () => {
      await deploy({ web: { image } }, consent)
      const services = { web: { image: `127.0.0.1:${await reservePort()}/app` } }
      match((await deploy(services)).said, /cannot read.*no route/)
      equal(await imageOf('web'), services.web.image)
      equal((await podOf('web'))?.volumes?.[0]?.persistentVolumeClaim?.claimName, 'web-data')
      await rejects(deploy(services, { pull: true }), (error) => pullFailed.is(error))
    })

    it("prefers a loaded image to the registry's, and resolves nothing where the cluster cannot tell", async () => {
      onPeer = { state: 'loaded' }
      await deploy({ web: { image } }, { pull: true })
      equal(await imageOf('web'), image)
      onPeer = undefined
      match((await deploy({ other: { image } })).said, /tags are not resolved.*shoal upgrade/)
      equal(await imageOf('other'), image)
    })
  })
})
