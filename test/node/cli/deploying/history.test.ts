// `shoal history`, `shoal rollback` and the deployment of single services, against the real API server and controllers.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { configMaps, deployments, persistentVolumeClaims, secrets } from '../../../../node/client/resource-types.ts'
import { readRecord } from '../../../../node/deploy/history/store.ts'
import { imagesIn } from '../../../../node/images/named.ts'
import { stoppedKey } from '../../../../node/objects/pods/projects.ts'
import { eventually } from '../../../support/eventually.ts'
import { Typing } from '../../../support/projects/typing.ts'

const awaiting = (...jobs: readonly string[]): object => ({
  depends_on: Object.fromEntries(jobs.map((job) => [job, { condition: 'service_completed_successfully' }])),
})

describe('cli / deploying / history', function () {
  this.timeout(90_000)
  const shoal = new Typing()
  const deploy = (services: object, flags = '') => {
    shoal.compose(services)
    return shoal.ok(`deploy ${flags}`.trim())
  }
  const actions = async (): Promise<readonly string[]> =>
    (await readRecord(shoal.bench)).revisions.map(({ number, description }) => `${number} ${description}`)
  async function secretNames(): Promise<readonly string[]> {
    const { items } = await shoal.bench.client.resource(secrets).list({ namespace: shoal.bench.namespace })
    return items.map(({ metadata }) => metadata.name ?? '')
  }

  it('rolls the whole project back without its sources', async () => {
    const { bench } = shoal
    bench.write('app.conf', 'one')
    const worker = { image: 'one', environment: { TOKEN: 'hunter2' }, volumes: ['./app.conf:/etc/app.conf:ro'] }
    await deploy({ web: { image: 'one', 'x-shoal': { host: 'old.example.test', port: 80 } }, worker })
    const before = await bench.keys()
    await deploy({ web: { image: 'two' }, cache: { image: 'two' } })
    await shoal.ok('deploy')
    match((await shoal.ok('history')).out, /\n2 \(current\) +\S+Z +\w\S* +- +deploy +.*web=two.*worker removed$/)
    rmSync(bench.folder, { recursive: true })
    match(await shoal.fails('rollback'), /no project was specified/)
    match((await shoal.ok(`rollback -p ${bench.namespace}`)).out, /is rolled back to revision 1\.$/)
    deepEqual([await bench.running(), await bench.keys()], [['web:one', 'worker:one'], before])
    match((await shoal.ok(`rollback 1 -p ${bench.namespace}`)).out, /already runs revision 1/)
    deepEqual(await actions(), ['1 deploy', '2 deploy', '3 rollback to 1'])
    doesNotMatch(JSON.stringify(await readRecord(bench)), /hunter2|aHVudGVyM/)
  })

  it('does not return to a host that another project has taken', async () => {
    const site = { web: { image: 'one', 'x-shoal': { host: 'moved.example.test', port: 80 } } }
    await deploy(site)
    await deploy({ web: { image: 'two' } })
    const { namespace } = shoal.bench
    shoal.bench.next()
    await deploy(site)
    match(await shoal.fails(`rollback -p ${namespace}`), /SHOAL_HOST_TAKEN/)
  })

  it('finds the project of a folder whose variables are missing', async () => {
    await deploy({ web: { image: 'one' } })
    shoal.compose({ web: { image: '${IMAGE:?}', env_file: 'gone.env' } })
    equal(JSON.parse((await shoal.ok('history --json')).out)[0].images.web, 'one')
    match(await shoal.fails('rollback'), /has no earlier revision; its revisions: 1\n/)
    match(await shoal.fails('rollback 7'), /has no revision 7/)
    match(await shoal.fails('rollback web'), /expected a revision number/)
  })

  it('keeps ten revisions with their images and files, and none after undeploy', async () => {
    const { bench } = shoal
    const image = (n: number): string => `shoal.internal/${bench.namespace}/job@sha256:${n.toString(16).repeat(64)}`
    for (let n = 1; n <= 11; n++)
      await deploy({ job: { image: image(n), environment: { TOKEN: n }, deploy: { mode: 'replicated-job' } } })
    const named = imagesIn(
      JSON.stringify(await bench.client.resource(configMaps).get('shoal-project', bench.namespace)),
    )
    deepEqual([named.includes(image(1)), named.includes(image(2)), (await actions())[0]], [false, true, '2 deploy'])
    equal((await secretNames()).length, 20)
    await shoal.ok('undeploy')
    deepEqual([await secretNames(), await actions()], [[], []])
  })

  it('runs again the Jobs that write files, and no migration', async () => {
    const version = (image: string): object => ({
      migrate: { image },
      assets: { image, volumes: ['data:/www'] },
      web: { image, volumes: ['data:/www:ro'], ...awaiting('migrate', 'assets') },
    })
    await deploy(version('one'))
    await deploy(version('two'))
    match((await shoal.ok('rollback')).err, /migrate: not run again/)
    await deploy(version('two'))
    await shoal.ok('rollback --no-jobs')
    deepEqual(shoal.started('migrate'), ['one', 'two'])
    deepEqual(shoal.started('assets'), ['one', 'two', 'one', 'two'])
    deepEqual(await shoal.bench.running(), ['web:one'])
  })

  it('returns from a failure that was left in place to the last revision', async () => {
    await deploy({ web: { image: 'one' } })
    await deploy({ web: { image: 'two' } })
    shoal.compose({ web: { image: 'crashing' } })
    await shoal.fails('deploy --no-rollback')
    await shoal.ok('rollback')
    deepEqual(await shoal.bench.running(), ['web:two'])
  })

  it('notices a deployment by a command that keeps no history', async () => {
    await deploy({ web: { image: 'one' } })
    await shoal.bench.deploy({ web: { image: 'two' } })
    await shoal.ok('rollback')
    deepEqual(await actions(), ['1 deploy', '2 deployed earlier', '3 rollback to 1'])
  })

  it('switches to other data only when told so, and never to a volume that is gone', async () => {
    const { client, namespace } = shoal.bench
    await deploy({ db: { image: 'one', volumes: ['data:/data'] } })
    await deploy({ db: { image: 'two', volumes: ['/data'] } })
    match(await shoal.fails('rollback'), /db would have the volume data at \/data, in place of the volume db-data/)
    await shoal.ok('rollback --yes')
    await client.resource(persistentVolumeClaims).delete('db-data', namespace)
    await eventually('the claim to go', async () => !(await shoal.bench.keys()).join().includes('db-data'))
    match(await shoal.fails('rollback --yes'), /needs objects that were deleted: persistentvolumeclaim\/db-data/)
  })

  it('adopts a project without a history, and restarts nothing', async () => {
    await shoal.bench.deploy({ web: { image: 'one' } })
    match((await shoal.ok('history')).err, /has no history yet/)
    match((await shoal.ok('deploy')).err, /is up to date/)
    deepEqual([shoal.started('web'), await actions()], [['one'], ['1 deploy']])
  })

  it('rolls back to what ran before the history began, and keeps a number of replicas', async () => {
    const { bench } = shoal
    const db = { image: 'one', volumes: ['data:/data'], ports: ['5432:5432'], ...awaiting('job') }
    const others = { db, job: { image: 'one', volumes: ['data:/data'] } }
    await bench.deploy({ web: { image: 'one' }, ...others })
    await deploy({ web: { image: 'two' }, ...others })
    await bench.client.resource(deployments).patch('web', bench.namespace, { spec: { replicas: 2 } })
    await shoal.ok('rollback')
    deepEqual(await bench.running(), ['db:one', 'web:one', 'web:one'])
    await shoal.ok('deploy')
    deepEqual([shoal.started('db'), shoal.started('job')], [['one'], ['one']])
    deepEqual(await actions(), ['1 deployed earlier', '2 deploy', '3 rollback to 1', '4 deploy'])
  })

  it('reads version 1 of the stored history, and refuses a later one', async () => {
    const { client, namespace } = shoal.bench
    await deploy({ web: { image: 'one' } })
    const selector = `"app.kubernetes.io/part-of":"${namespace}","app.kubernetes.io/name":"web"`
    const labels = `"labels":{"app.kubernetes.io/managed-by":"shoal",${selector}}`
    const revision = `{"version":1,"services":[{"service":"web","name":"web","dependsOn":[],"startSeconds":0}],
      "objects":[{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","namespace":"${namespace}",${labels}},
      "spec":{"selector":{"matchLabels":{${selector}}},
      "template":{"metadata":{${labels}},"spec":{"containers":[{"name":"web","image":"stored"}]}}}}]}`
    const record = `{"version":1,"source":{"settings":{"files":["compose.yaml"],"envFiles":[],"variables":["A"]},
      "origin":{"folder":"laptop:/shop/api","repository":{"remotes":["example.org/ann/shop"],"path":"api"}}},
      "revisions":[{"number":1,"description":"deploy","commit":"0123456789","user":"ann","time":"2026-01-02T03:04:05Z",
      "images":{"web":"stored"},"initImages":[],"files":[],"digest":"0"}]}`
    const store = (text: string) =>
      client.resource(configMaps).patch('shoal-project', namespace, { data: { 'project.json': text } })
    const data = { 'revision.json.gz': gzipSync(revision).toString('base64') }
    await client.resource(secrets).patch('shoal-revision-1', namespace, { data })
    await store(record)
    const { out, err } = await shoal.ok('history')
    match(err + out, /from example.org\/ann\/shop\/api[^]*2026-01-02T03:04:05Z +ann +01234567 +deploy +web=stored/)
    await shoal.ok('rollback 1')
    deepEqual(await shoal.bench.running(), ['web:stored'])
    await store('{"version":2,"revisions":[]}')
    match(await shoal.fails('deploy'), /written by a newer version/)
  })

  it('deploys although a quota leaves no room for the history', async () => {
    const { client, namespace } = shoal.bench
    await deploy({ web: { image: 'one' } })
    const path = `/api/v1/namespaces/${namespace}/resourcequotas`
    await client.transport.send({
      method: 'POST',
      path,
      body: { metadata: { name: 'few' }, spec: { hard: { secrets: '2' } } },
    })
    const isCounted = async () =>
      JSON.stringify(await client.transport.send({ method: 'GET', path })).includes('"used"')
    await eventually('the quota to count', isCounted)
    match((await deploy({ web: { image: 'two' } })).err, /the history is not updated, since .*quota/)
  })

  describe('single services', () => {
    const version = (image: string): object => ({
      db: { image },
      migrate: { image, depends_on: ['db'] },
      web: { image, ...awaiting('migrate') },
    })

    it('come with their migrations, leave all others alone, and make a revision of the whole project', async () => {
      await deploy({ ...version('one'), old: { image: 'one' } })
      shoal.bench.write('Dockerfile', 'FROM scratch')
      await deploy({ ...version('two'), unbuilt: { build: '.' } }, 'web')
      await deploy(version('three'), 'web --no-deps')
      deepEqual(await shoal.bench.running(), ['db:one', 'old:one', 'web:three'])
      deepEqual(shoal.started('migrate'), ['one', 'two'])
      await shoal.ok('deploy')
      await shoal.ok('rollback 2')
      deepEqual(await shoal.bench.running(), ['db:one', 'old:one', 'web:two'])
      ok((await actions()).includes('2 deploy web'))
    })

    it('come with the dependencies that are not deployed', async () => {
      await deploy({ ...version('one'), other: { image: 'one', expose: [80] } }, 'web')
      deepEqual(await shoal.bench.running(), ['db:one', 'web:one'])
      match(await shoal.fails('deploy web --host other=a.example.test'), /a.example.test belongs to another service/)
    })

    it('start a dependency that was stopped', async () => {
      await deploy({ db: { image: 'one' }, web: { image: 'one', depends_on: ['db'] } })
      const stopped = { metadata: { annotations: { [stoppedKey]: '1' } }, spec: { replicas: 0 } }
      await shoal.bench.client.resource(deployments).patch('db', shoal.bench.namespace, stopped)
      match((await shoal.ok('deploy web')).err, /db: was stopped, and is started again/)
    })

    it('leave the flags of the others on record', async () => {
      shoal.bench.write('.env.staging', 'KEY=test')
      await deploy({ db: { image: 'one' }, web: { image: 'one' } }, '--env-file .env.staging')
      await shoal.ok('deploy db')
      match((await shoal.ok('deploy --diff')).err, /last time: --env-file .env.staging/)
      await shoal.ok('deploy db web')
      doesNotMatch((await shoal.ok('deploy --diff')).err, /flags differ/)
    })

    it('are told from images', async () => {
      shoal.compose({ ...version('one'), tools: { image: 'one', profiles: ['tools'] } })
      const images = async (args: string) => (await shoal.ok(`deploy --dry-run ${args}`)).out.match(/image: .*/g)
      deepEqual(await images('db'), ['image: one'])
      deepEqual(await images('db:latest'), ['image: db:latest'])
      deepEqual(await images('nginx'), ['image: nginx'])
      match(await shoal.fails('deploy db wbe'), /wbe: expected a service of the project: db, migrate, web/)
      match(await shoal.fails('deploy tools'), /its profile, with --profile/)
      shoal.bench.write('compose.yaml', 'services: [')
      deepEqual(await images('nginx'), ['image: nginx'])
    })

    it('do not take the place of an image that was deployed by the same command', async () => {
      const { namespace } = shoal.bench
      await shoal.ok(`deploy redis -p ${namespace}`)
      match(
        (await deploy({ redis: { image: 'one' } }, `redis -p ${namespace}`)).err,
        /taken for the image[^]*up to date/,
      )
    })
  })
})
