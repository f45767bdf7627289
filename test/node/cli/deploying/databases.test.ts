// What `deploy`, `rollback` and `history` say about databases and secrets, against the real API server and controllers.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { readProject } from '../../../../node/deploy/compose/project.ts'
import { convert } from '../../../../node/deploy/convert/convert.ts'
import { examineDatabases } from '../../../../node/deploy/databases/checking.ts'
import { readRecord } from '../../../../node/deploy/history/store.ts'
import { readDeployed } from '../../../../node/deploy/rollout/undeploy.ts'
import { imageConfigOf } from '../../../../node/images/model/config.ts'
import { Typing } from '../../../support/projects/typing.ts'

describe('cli / deploying / databases', function () {
  this.timeout(90_000)
  const shoal = new Typing()
  const compose = (image: string, more: object = {}): void =>
    shoal.compose({ db: { image, volumes: ['data:/var/lib/postgresql/data'], ...more } })

  it('refuses a version that cannot open the data, in both directions, unless its own flag is given', async () => {
    compose('postgres:16')
    await shoal.ok('deploy')
    compose('postgres:17')
    const refusal = await shoal.fails('deploy --yes')
    match(refusal, /db has data of PostgreSQL 16, which PostgreSQL 17 cannot open[^]*docs\/databases\.md/)
    doesNotMatch(refusal, /\b(Pod|claim|namespace)/)
    match((await shoal.ok('deploy --diff')).err, /warning: db has data of PostgreSQL 16/)
    deepEqual(shoal.bench.happened, ['+db:postgres:16'])
    await shoal.ok('deploy --no-database-check')
    match(await shoal.fails('rollback --yes'), /data of PostgreSQL 17, which PostgreSQL 16 cannot open/)
    await shoal.ok('rollback --no-database-check')
    deepEqual(shoal.started('db'), ['postgres:16', 'postgres:17', 'postgres:16'])
  })

  it('only warns a script that has stopped the database, changed its password or mistyped a target', async () => {
    compose('postgres:16', { environment: { POSTGRES_PASSWORD: 'hunter1' } })
    await shoal.ok('deploy')
    await shoal.ok('stop')
    compose('postgres:17', { environment: { POSTGRES_PASSWORD: 'hunter1' } })
    match((await shoal.ok('deploy')).err, /warning: db is not running\. If its data/)
    compose('postgres:17', { environment: { POSTGRES_PASSWORD: 'hunter2' } })
    for (const line of ['deploy', 'rollback 2'])
      match((await shoal.ok(line)).err, /warning: db gets another POSTGRES_PASSWORD[^]*db: (running|ready|updat)/)
    compose('postgres:17', { volumes: ['data:/var/lib/postgres'] })
    match((await shoal.ok('deploy')).err, /warning: db keeps its data in .* and not in the volume data/)
  })

  it('asks the cluster for the version of an image that an earlier Shoal has deployed', async () => {
    const { bench } = shoal
    const image = `postgres:latest@sha256:${'a'.repeat(64)}`
    compose(image)
    await shoal.ok('deploy')
    compose('postgres:17')
    const wanted = convert(readProject({ folder: bench.folder, environment: {} }), {}).objects
    const config = imageConfigOf({ config: { Env: ['PG_MAJOR=16'] } })
    const asked: unknown[] = []
    const send = <T>({ body }: { readonly body?: unknown }): Promise<T> => {
      asked.push(body)
      return Promise.resolve(JSON.parse(JSON.stringify({ state: 'pulled', digest: '', config })))
    }
    const transport = { ...bench.client.transport, send }
    const deps = { transport, namespace: bench.namespace, signal: new AbortController().signal }
    const [finding] = await examineDatabases(deps, wanted, await readDeployed(bench.client, bench.namespace))
    deepEqual([finding?.harm, asked], ['certain', [{ image, pull: false }]])
  })

  it('names the variables and secrets that a revision or a rollback changes, and no value', async () => {
    const { bench } = shoal
    const deploy = (word: string, environment: object): Promise<unknown> => {
      bench.write('key.txt', `${word}-teapot`)
      const web = { image: 'one', environment: { SAME: 'yes', TOKEN: 'same', ...environment }, secrets: ['mail_key'] }
      const file = { services: { web, other: { image: 'one' } }, secrets: { mail_key: { file: './key.txt' } } }
      bench.write('compose.yaml', JSON.stringify(file))
      return shoal.ok('deploy')
    }
    await deploy('old', { DB_PASSWORD: 'old-teapot', GONE: 'teapot' })
    await deploy('new', { DB_PASSWORD: 'new-teapot' })
    const { err } = await shoal.ok('rollback')
    match(err, /web: this changes DB_PASSWORD, secret mail_key, GONE\n/)
    const { out } = await shoal.ok('history')
    match(out, /\n2 .*configuration \(web: DB_PASSWORD, GONE, secret mail_key\)\n3 .*\(web: DB_PASSWORD, /)
    doesNotMatch(err + out + JSON.stringify(await readRecord(bench)), /teapot|other: this|SAME|TOKEN/)
    await deploy('old', Object.fromEntries(Array.from({ length: 30 }, (_, index) => [`V${index}`, '1'])))
    equal((await readRecord(bench)).revisions.at(-1)?.changedSettings?.['web']?.at(-1), '12 more')
  })
})
