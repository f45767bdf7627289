// Renamed services and volumes: files never get a second server, and a database never starts empty without a warning.
import { deepEqual, doesNotMatch, equal, match, rejects } from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import { deployments, pods } from '../../../../node/client/resource-types.ts'
import type { Transport } from '../../../../node/client/types.ts'
import { clusterSilent } from '../../../../node/deploy/rollout/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { Typing } from '../../../support/projects/typing.ts'

const db = (source: string, image = '1', node = 'a'): object => ({
  image,
  volumes: [`${source}:/var/lib/postgresql/data`],
  deploy: { placement: { constraints: [`node.hostname==${node}`] } },
})
const nfs = (server: string): object => ({ driver_opts: { type: 'nfs', o: `addr=${server}`, device: ':/db' } })

describe('cli / deploying / renaming', function () {
  this.timeout(120_000)
  const shoal = new Typing()
  const folder = (): string => `/srv/${shoal.bench.namespace}`

  it('stops the old server first, however its folder is written', async () => {
    const bound = { driver_opts: { type: 'none', o: 'bind', device: folder() } }
    const sources = [folder(), `${folder()}/x/../inner/`, 'bound', 'byname', 'byaddress', '/run/media/disk']
    for (const [index, source] of sources.entries()) {
      shoal.compose({ [`db${index}`]: db(source) }, { bound, byname: nfs('nas'), byaddress: nfs('192.0.2.1') })
      await shoal.ok('deploy --yes')
    }
    await shoal.ok('rollback --yes')
    deepEqual(shoal.bench.happened, [...sources.flatMap((_, index) => [`+db${index}:1`, `-db${index}:1`]), '+db4:1'])
  })

  it('stops a service that stays and hands its folder over, also when going back', async () => {
    const { bench } = shoal
    await bench.deploy({ db: db(folder()) })
    await rejects(
      bench.deploy({ db: { image: 'proxy' }, pg: db(folder(), 'crashing') }),
      /the previous version is running again/,
    )
    deepEqual(
      bench.happened.filter((line) => !line.endsWith('proxy')),
      ['+db:1', '-db:1', '+pg:crashing', '-pg:crashing', '+db:1'],
    )
  })

  it('renames a service that only reads a folder without a pause', async () => {
    const web = { ...db(''), volumes: ['/srv/www:/www:ro', '/etc/localtime:/etc/localtime'] }
    await shoal.bench.deploy({ web })
    await shoal.bench.deploy({ site: web })
    deepEqual(shoal.bench.happened, ['+web:1', '+site:1', '-web:1'])
  })

  it('remembers the old server of a command that ended between the two', async () => {
    const { bench } = shoal
    const real = bench.client.transport
    const send: Transport['send'] = (request) =>
      request.path.endsWith('/deployments/pg') && request.query?.['dryRun'] === undefined
        ? Promise.reject(clusterSilent.make({ reason: 'killed' }))
        : real.send(request)
    const client = createClient({ send, watch: (request, signal) => real.watch(request, signal) })
    await bench.deploy({ db: db(folder()) })
    await rejects(bench.deploy({ pg: db(folder()) }, { client }), /killed/)
    shoal.compose({ pg: db('data') })
    match((await shoal.run('deploy --diff')).err, /pg would have the volume data/)
    await rejects(bench.deploy({ pg: db(folder(), 'crashing') }), /the previous version is running again/)
    deepEqual(bench.happened, ['+db:1', '-db:1', '+pg:crashing', '-pg:crashing', '+db:1'])
  })

  it('starts nothing beside the terminating Pod of a deleted service', async () => {
    const { bench } = shoal
    const { client, namespace } = bench
    await bench.deploy({ db: db(folder()) })
    const name = (await client.resource(pods).list({ namespace })).items[0]?.metadata.name ?? ''
    await client.resource(pods).patch(name, namespace, { metadata: { finalizers: ['example.test/slow'] } })
    await client.resource(deployments).delete('db', namespace)
    await eventually(
      'its deletion',
      async () => (await client.resource(pods).get(name, namespace)).metadata.deletionTimestamp !== undefined,
    )
    await rejects(bench.deploy({ pg: db(folder()) }), /is still being deleted/)
    deepEqual(shoal.started('pg'), [])
  })

  it('refuses a second server that the deployment would not stop', async () => {
    shoal.compose({ db: db('data'), backup: db('data', 'pgbackrest') })
    await shoal.ok('deploy')
    shoal.compose({ pg: db('data', '2') })
    match(await shoal.fails('deploy pg --yes'), /pg would run on the same files as/)
    for (const profiles of [[], ['old']]) {
      shoal.compose({ db: { ...db('data'), profiles }, pg: db('data') })
      match(await shoal.fails('deploy --yes'), /would run on the same files as/)
    }
    deepEqual(shoal.started('pg'), [])
  })

  it('refuses a renamed project, and a rollback onto the folder that it has taken over', async () => {
    const [web, other] = [{ image: 'web' }, `deploy --yes -p ${shoal.bench.namespace}-new`]
    shoal.compose({ web, db: db(folder()) })
    await shoal.ok('deploy')
    match(await shoal.fails(other), /runs the same program/)
    shoal.compose({ web })
    await shoal.ok('deploy')
    const [first, taken] = [shoal.bench.namespace, folder()]
    shoal.bench.next()
    await shoal.bench.deploy({ db: db(taken) })
    match(await shoal.fails(`rollback --yes -p ${first}`), /db would run on the same files as db of/)
  })

  it('warns a script whose database gets other storage, and continues', async () => {
    shoal.compose({ db: db(folder()) })
    await shoal.ok('deploy')
    for (const changed of [db('data'), db(`${folder()}-new`), db(folder(), '1', 'b'), { image: '1' }]) {
      shoal.compose({ db: changed })
      match(
        (await shoal.run('deploy --diff')).err,
        /warning: db would have .* in place of [^]*without its present data/,
      )
    }
    equal(shoal.started('db').length, 1)
    shoal.compose({ db: db('data') })
    match((await shoal.ok('deploy')).err, /db would have the volume data/)
    equal(shoal.started('db').length, 2)
    shoal.compose({ db: db('renamed') }, { renamed: { name: 'data' } })
    doesNotMatch((await shoal.ok('deploy')).err, /would have/)
    shoal.compose({ db: db('renamed') }, { renamed: {} })
    match((await shoal.run('deploy --diff')).err, /in place of the volume data/)
    await shoal.ok('undeploy')
    match((await shoal.ok('deploy')).err, /these are unused: data/)
  })
})
