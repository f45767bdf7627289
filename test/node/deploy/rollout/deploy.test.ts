// Deployments against the real API server and controllers: what is written and in which order, what is removed, and
// what runs after each kind of failure.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import {
  deployments,
  ingresses,
  leases,
  namespaces,
  secrets,
  services,
} from '../../../../node/client/resource-types.ts'
import type { ApiRequest } from '../../../../node/client/types.ts'
import { clusterSilent } from '../../../../node/deploy/rollout/errors.ts'
import { undeploy } from '../../../../node/deploy/rollout/undeploy.ts'
import { DeployBench, hurriedClock, type Trial } from '../../../support/projects/deploy-bench.ts'
import { eventually } from '../../../support/eventually.ts'

const web = (image: string, more: object = {}): object => ({
  image,
  'x-shoal': { host: 'shop.example.test', port: 3000 },
  ...more,
})
const db = (image: string): object => ({ image, volumes: ['data:/data'] })
const needs = (service: string, condition: string, required = true): object => ({
  depends_on: { [service]: { condition, required } },
})

describe('deploy / rollout / deploy', function () {
  this.timeout(60_000)
  let bench: DeployBench
  before(async () => {
    bench = await DeployBench.start()
  })
  beforeEach(() => bench.next())
  after(() => bench.stop())

  /** A deployment whose requests pass `look` first. */
  const spied = (look: (request: ApiRequest) => void): Trial => {
    const real = bench.client.transport
    const send = async (request: ApiRequest): Promise<unknown> => {
      look(request)
      return real.send(request)
    }
    return { client: createClient({ send, watch: (request, signal) => real.watch(request, signal) }) }
  }
  const webDeployment = () => bench.client.resource(deployments).get('web', bench.namespace)
  const variables = async (): Promise<readonly string[]> =>
    (await webDeployment()).spec?.template.spec?.containers[0]?.env?.map(({ name }) => name) ?? []
  const hosts = async (): Promise<readonly unknown[]> => {
    const { items } = await bench.client.resource(ingresses).list({ namespace: bench.namespace })
    return items.flatMap(({ spec }) => spec?.rules ?? []).map(({ host }) => host)
  }
  const runs = (pod: string): Promise<unknown> =>
    eventually(`${pod} to run`, async () => (await bench.running()).includes(pod), 30_000)

  it('starts services with volumes before others', async () => {
    const written: string[] = []
    await bench.deploy(
      { app: web('1'), db: db('1') },
      spied(({ method, path, query }) => {
        const [, name] = path.split('/deployments/')
        if (method === 'PATCH' && name !== undefined && query?.['dryRun'] === undefined) written.push(name)
      }),
    )
    deepEqual(written, ['db', 'app'])
  })

  it('starts services in the order of depends_on, and writes nothing the second time', async () => {
    const project = {
      web: web('1', needs('migrate', 'service_completed_successfully')),
      migrate: { image: '1', ...needs('db', 'service_healthy') },
      db: { ...db('slow'), healthcheck: { test: 'true' } },
    }
    const first = bench.deploy(project)
    await eventually('the database to start', () => bench.said.includes('db: starting'))
    await runs('db:slow')
    deepEqual(
      (await bench.keys()).filter((key) => /^(job|deployment|ingress)/.test(key)),
      ['deployment/db'],
    )
    bench.isSlow = false
    deepEqual(await first, { hasChanged: true, unwell: [], unusedVolumes: [] })
    deepEqual(bench.happened, ['+db:slow', '+migrate:1', '+web:1'])

    const written: string[] = []
    bench.said = []
    const second = await bench.deploy(
      project,
      spied(({ method, path, query }) => {
        if (method !== 'GET' && method !== 'DELETE' && query?.['dryRun'] === undefined && !path.includes('/leases'))
          written.push(path)
      }),
    )
    deepEqual([second.hasChanged, written, bench.happened.length], [false, [], 3])
    deepEqual(bench.said, ['db: unchanged', 'migrate: unchanged', 'web: unchanged'])
  })

  it('removes what left the file, but no volume, no service of another profile and nothing of others', async () => {
    const tools = { image: '1', profiles: ['tools'], networks: ['back'] }
    await bench.deploy({ web: web('1'), db: db('1'), tools }, { profiles: ['tools'] })
    await bench.client.resource(secrets).create({ metadata: { namespace: bench.namespace, name: 'theirs' } })
    const before = await bench.keys()
    await bench.deploy({ web: web('1'), tools })
    deepEqual(await bench.running(), ['tools:1', 'web:1'])
    deepEqual(
      await bench.keys(),
      before.filter((key) => !key.includes('/db')),
    )
    ok(bench.said.includes('removing db'))
    deepEqual((await bench.deploy({ web: web('1') })).unusedVolumes, ['data'])
  })

  it('does not call a volume unused that was added to a service with kubectl', async () => {
    await bench.deploy({ web: web('1'), db: db('1') })
    const volumes = [{ name: 'by-hand', persistentVolumeClaim: { claimName: 'data' } }]
    await bench.client
      .resource(deployments)
      .patch('web', bench.namespace, { spec: { template: { spec: { volumes } } } })
    deepEqual((await bench.deploy({ web: web('1') })).unusedVolumes, [])
  })

  it('hands a published port on before the Pods of a renamed service end', async () => {
    const published = { image: '1', ports: ['8080:80'] }
    await bench.deploy({ web: published })
    const deleted: string[] = []
    await bench.deploy(
      { app: published },
      spied(({ method, path }) => {
        if (method === 'DELETE' && path.includes('/web')) deleted.push(path.split('/').slice(-2).join('/'))
      }),
    )
    deepEqual(deleted.slice(0, 2), ['services/web-published', 'deployments/web'])
  })

  it('stops a renamed service before the new one gets its volume, and brings it back if that fails', async () => {
    await bench.deploy({ db: db('1') })
    await rejects(
      bench.deploy({ postgres: db('crashing') }),
      /postgres does not stay up; the previous version is running again/,
    )
    await bench.deploy({ postgres: db('2') })
    deepEqual(bench.happened, [
      '+db:1',
      '-db:1',
      '+postgres:crashing',
      '-postgres:crashing',
      '+db:1',
      '-db:1',
      '+postgres:2',
    ])
  })

  it('goes back to what ran, with what others had set, and later removes fields as before', async () => {
    await bench.deploy({ web: web('1', { environment: { OLD: '1' } }), cache: { image: '1' } })
    await bench.client.resource(deployments).patch('web', bench.namespace, { spec: { replicas: 2 } })
    const before = await bench.keys()
    const broken = {
      web: { image: 'crashing', 'x-shoal': { host: 'new.example.test', port: 4000 } },
      worker: { image: '1' },
    }
    await rejects(bench.deploy(broken), /web does not stay up; the previous version is running again/)
    deepEqual(await bench.running(), ['cache:1', 'web:1', 'web:1'])
    deepEqual([await bench.keys(), await hosts(), await variables()], [before, ['shop.example.test'], ['OLD']])
    ok(!bench.happened.includes('-web:1'))
    ok(bench.said.indexOf('why web') < bench.said.indexOf('going back to what ran before'))
    const { items } = await bench.client.resource(services).list({ namespace: bench.namespace })
    ok(!JSON.stringify(items).includes('4000'))

    await bench.deploy({ web: web('1') })
    deepEqual(await variables(), [])
  })

  it('leaves only volumes of a first deployment that fails', async () => {
    await rejects(
      bench.deploy({ web: web('missing'), db: db('1') }),
      /web does not start: its image cannot be had; the project is not running, and its volumes are kept/,
    )
    deepEqual([await bench.keys(), await bench.running()], [['persistentvolumeclaim/data'], []])
  })

  it('does not touch what waits for a migration that fails, and runs neither migration again by going back', async () => {
    const project = (migration: string, image: string): object => ({
      migrate: { image: migration },
      web: web(image, needs('migrate', 'service_completed_successfully')),
    })
    await bench.deploy(project('1', '1'))
    await rejects(bench.deploy(project('crashing', '2')), /migrate has failed/)
    await bench.deploy(project('1', '1'))
    deepEqual(
      bench.happened.filter((line) => line.startsWith('+')),
      ['+migrate:1', '+web:1', '+migrate:crashing'],
    )
  })

  it('brings back a Job that was still running, and had to make way', async () => {
    const project = (image: string): object => ({
      importer: { ...db(image), deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } } },
    })
    await bench.deploy(project('lasting'))
    await rejects(bench.deploy(project('crashing')), /importer has failed; the previous version is running again/)
    deepEqual(bench.happened, [
      '+importer:lasting',
      '-importer:lasting',
      '+importer:crashing',
      '+importer:lasting',
      '-importer:crashing',
    ])
  })

  it('makes an object anew where the API allows no change, in both directions', async () => {
    await bench.deploy({ web: web('1') })
    const api = bench.client.resource(services)
    const {
      metadata: { name = '', namespace, labels },
    } = await api.get('web', bench.namespace)
    await api.delete(name, namespace)
    const { spec } = await api.create({ metadata: { name, namespace, labels }, spec: { ports: [{ port: 80 }] } })
    await rejects(bench.deploy({ web: web('crashing') }), /the previous version is running again/)
    equal((await api.get(name, namespace)).spec?.clusterIP, spec?.clusterIP)
    await bench.deploy({ web: web('1') })
    equal((await api.get(name, namespace)).spec?.clusterIP, 'None')
  })

  it('keeps the files of earlier revisions, and lets them go with their service', async () => {
    const configMaps = async (): Promise<number> =>
      (await bench.keys()).filter((key) => key.startsWith('configmap/')).length
    for (const text of ['one', 'two']) {
      bench.write('app.conf', text)
      await bench.deploy({ web: web('1', { volumes: ['./app.conf:/etc/app.conf:ro'] }), other: { image: '1' } })
    }
    equal(await configMaps(), 2)
    await bench.deploy({ other: { image: '1' } })
    equal(await configMaps(), 0)
  })

  it('goes back when it is interrupted, and when its time is over', async () => {
    await bench.deploy({ web: web('1') })
    const interruption = new AbortController()
    const interrupted = rejects(
      bench.deploy({ web: web('slow') }, { signal: interruption.signal }),
      /interrupted; the previous version is running again/,
    )
    await runs('web:slow')
    interruption.abort()
    await interrupted
    await rejects(
      bench.deploy({ web: web('slow') }, { timeoutMs: 20_000 }),
      /web is not ready after 20 s; the previous version is running again/,
    )
    deepEqual(await bench.running(), ['web:1'])
  })

  describe('after a command that was killed', () => {
    beforeEach(async () => {
      await bench.deploy({ web: web('1') })
      const dying = spied(() => {
        if (bench.happened.includes('+web:slow')) throw clusterSilent.make({ reason: 'killed' })
      })
      await rejects(bench.deploy({ web: web('slow') }, { ...dying, holder: 'bob' }), /killed/)
    })

    it('takes its lock, and goes back to what ran before it', async () => {
      await rejects(bench.deploy({ web: web('crashing') }), /the previous version is running again/)
      ok(bench.said.includes(`waiting for bob, who is changing ${bench.namespace}`))
      deepEqual(await bench.running(), ['web:1'])
    })

    it('goes back to its version if that has come to run', async () => {
      bench.isSlow = false
      await eventually('its rollout to end', async () => (await webDeployment()).status?.replicas === 1)
      await rejects(bench.deploy({ web: web('crashing') }), /the previous version is running again/)
      deepEqual(await bench.running(), ['web:slow'])
    })
  })

  it('lets a second deployment wait for the first', async () => {
    const first = bench.deploy({ web: web('slow') })
    await runs('web:slow')
    const second = bench.deploy({ web: web('2') }, { holder: 'bob' })
    await eventually('the second to wait', () => bench.said.some((line) => line.startsWith('waiting for ann')))
    bench.isSlow = false
    await Promise.all([first, second])
    deepEqual(bench.happened, ['+web:slow', '+web:2', '-web:slow'])
    deepEqual((await bench.client.resource(leases).list({ namespace: bench.namespace })).items, [])
  })

  it('stops without going back when another has taken its lock', async () => {
    const overtaken = rejects(bench.deploy({ web: web('slow') }), /another one has taken over/)
    await runs('web:slow')
    await bench.client.resource(leases).patch('shoal-deploy', bench.namespace, { spec: { holderIdentity: 'bob' } })
    await overtaken
    deepEqual(await bench.running(), ['web:slow'])
    equal((await bench.client.resource(leases).get('shoal-deploy', bench.namespace)).spec?.holderIdentity, 'bob')
  })

  it('is not taken back for a service that is not required, or that did not run before either', async () => {
    const optional = await bench.deploy({
      web: web('1', needs('cache', 'service_healthy', false)),
      cache: { image: 'crashing', healthcheck: { test: 'true' } },
    })
    const unrelated = await bench.deploy({ web: web('2'), cache: { image: 'crashing', healthcheck: { test: 'true' } } })
    deepEqual(
      [optional.unwell, unrelated.unwell, await bench.running()],
      [['cache'], ['cache'], ['cache:crashing', 'web:2']],
    )
  })

  it('leaves a failure as it is if asked to, and still knows what ran', async () => {
    await bench.deploy({ web: web('1') })
    await rejects(bench.deploy({ web: web('crashing') }, { goesBack: false }), /it was not rolled back/)
    deepEqual(await bench.running(), ['web:1', 'web:crashing'])
    await rejects(bench.deploy({ web: web('crashing') }), /the previous version is running again/)
    deepEqual(await bench.running(), ['web:1'])
  })

  it('takes over neither a namespace nor an object of others', async () => {
    const api = bench.client.resource(namespaces)
    await api.create({ metadata: { name: bench.namespace } })
    await rejects(bench.deploy({ web: web('1') }), /does not belong to this project: it lacks the labels/)
    await api.patch(bench.namespace, undefined, {
      metadata: { labels: { 'app.kubernetes.io/part-of': bench.namespace, 'app.kubernetes.io/managed-by': 'shoal' } },
    })
    await bench.client
      .resource(services)
      .create({ metadata: { namespace: bench.namespace, name: 'web' }, spec: { ports: [{ port: 80 }] } })
    await rejects(bench.deploy({ web: web('1') }), /shop\d+ would overwrite objects that it does not own: service\/web/)
    deepEqual(await bench.keys(), ['service/web'])
  })

  it('changes nothing if the cluster would refuse one object', async () => {
    await bench.deploy({ web: web('1') })
    const quota = { metadata: { name: 'few' }, spec: { hard: { persistentvolumeclaims: '0' } } }
    const path = `/api/v1/namespaces/${bench.namespace}/resourcequotas`
    await bench.client.transport.send({ method: 'POST', path, body: quota })
    await eventually('the quota to count', async () =>
      JSON.stringify(await bench.client.transport.send({ method: 'GET', path })).includes('"used"'),
    )
    await rejects(bench.deploy({ web: web('2'), db: db('1') }), (error: Error) => {
      match(error.message, /^the cluster rejected persistentvolumeclaim\/data: .*quota/)
      return true
    })
    deepEqual(bench.happened, ['+web:1'])
  })

  it('takes a project out, and deletes only the volumes that it is told to', async () => {
    await bench.deploy({ web: web('1'), db: db('1') })
    const deps = { client: bench.client, clock: hurriedClock(), say: () => undefined, holder: 'ann' }
    deepEqual(await undeploy(bench.namespace, [], deps), ['data'])
    deepEqual([await bench.keys(), await bench.running()], [['persistentvolumeclaim/data'], []])
    deepEqual(await undeploy(bench.namespace, ['data'], deps), [])
    deepEqual(await bench.keys(), [])
  })
})
