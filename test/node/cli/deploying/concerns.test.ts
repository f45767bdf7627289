// The second deployment: what it refuses, warns of and shows, against the real API server and controllers.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { deployments, persistentVolumeClaims } from '../../../../node/client/resource-types.ts'
import { readObjects } from '../../../../node/deploy/rollout/reading.ts'
import { writeFiles } from '../../../support/projects/folders.ts'
import { Typing } from '../../../support/projects/typing.ts'

describe('cli / deploying / concerns', function () {
  this.timeout(60_000)
  const shoal = new Typing()

  /** An application in a folder that has the project's name. */
  function application(name: string): string {
    const folder = join(shoal.bench.folder, name, shoal.bench.namespace)
    writeFiles(folder, `services: { app: { image: ${name}, expose: [80], volumes: [/data] } }`)
    return folder
  }

  it('lets no application replace or remove another of the same name, or take its volume', async () => {
    const [alpha, beta] = [application('alpha'), application('beta')]
    await shoal.ok('deploy --host alpha.example.test', alpha)
    match(
      await shoal.fails('deploy --host beta.example.test', beta),
      /alpha.example.test will no longer be served\n.*from .*alpha.*this is .*beta.*\n.*volumes: app-data[^]*--yes/,
    )
    match(await shoal.fails('undeploy', beta), /was deployed from/)
    deepEqual(await shoal.bench.running(), ['app:alpha'])
    await shoal.ok('undeploy', alpha)
    match(await shoal.fails('deploy', beta), /get its volumes/)
    await shoal.ok('deploy --yes', beta)
    doesNotMatch((await shoal.ok('deploy', beta)).err, /was deployed from/)
  })

  it('only warns a script that names the project or its host', async () => {
    await shoal.ok('deploy --host same.example.test', application('one'))
    match((await shoal.ok('deploy --host same.example.test', application('two'))).err, /was deployed from/)
    match((await shoal.ok(`deploy -p ${shoal.bench.namespace}`, application('three'))).err, /was deployed from/)
  })

  it('names forgotten flags, and shows their effect without any secret and without a write', async () => {
    const { bench } = shoal
    const web = { command: 'serve ${PAY}', environment: { PAY: '${PAY}' }, labels: { pay: '${PAY}' } }
    shoal.compose({ web: { ...web, image: 'one', volumes: ['./app.conf:/etc/app.conf:ro'] }, old: { image: 'one' } })
    writeFiles(bench.folder, {
      'compose.override.yaml': 'services: { web: { image: two, ports: ["9229:80"] }, old: !reset }',
      '.env': 'PAY=sk_live',
      '.env.staging': 'PAY=sk_test',
      'app.conf': 'sk_one',
    })
    const flags = '-f compose.yaml --env-file .env.staging -e EXTRA=sk_extra'
    match((await shoal.ok(`deploy --diff ${flags}`)).out, /^\+ deployment\/web \(one\)$/m)
    deepEqual(await bench.keys(), [])
    await shoal.ok(`deploy ${flags}`)
    const same = await shoal.ok(`deploy --diff ${bench.folder} ${flags}`, '/')
    deepEqual([same.out, same.err.includes('flags differ')], ['', false])

    bench.write('app.conf', 'sk_two')
    const stored = async () => (await readObjects(bench)).map(({ metadata }) => [metadata.uid, metadata.generation])
    const before = await stored()
    const { out, err } = await shoal.ok('deploy --diff')
    for (const line of [
      '+ service/web-published (publishes port 9229)',
      '    ~ containers[web].image: "one" -> "two"',
      '    ~ containers[web].args: (not shown)',
      '    ~ variable PAY: (not shown)',
      '    - variable EXTRA: (not shown)',
      '    ~ file /etc/app.conf: (not shown)',
      '- deployment/old (one)',
    ])
      equal(out.split('\n').includes(line), true, `${line} in\n${out}`)
    doesNotMatch(out + err, /sk_|c2tf/)
    deepEqual(await stored(), before)
    deepEqual((await shoal.ok('deploy')).err.match(/last time: .*/g), [
      'last time: -f compose.yaml; now: -f compose.yaml -f compose.override.yaml',
      'last time: --env-file .env.staging; now: no --env-file',
      'last time: -e EXTRA; now: no -e',
    ])
  })

  for (const failing of ['deploy', 'deploy --no-rollback']) {
    it(`runs the good version of a Job again after \`${failing}\` of a bad one`, async () => {
      const version = (assets: string, web: string): void =>
        shoal.compose({
          assets: { image: assets, volumes: ['data:/www'] },
          web: { image: web, depends_on: { assets: { condition: 'service_completed_successfully' } } },
        })
      version('good', 'good')
      await shoal.ok('deploy')
      version('bad', 'crashing')
      match(await shoal.fails(failing), /what assets has written is not taken back|it was not rolled back/)
      version('good', 'good')
      await shoal.ok('deploy')
      match((await shoal.ok('deploy')).err, /is up to date/)
      deepEqual(shoal.started('assets'), ['good', 'bad', 'good'])
    })
  }

  it('refuses a folder that was sent as files and is empty or missing now', async () => {
    shoal.compose({ web: { image: 'one', volumes: ['./dist:/www'] }, api: { image: 'one' } })
    const page = shoal.bench.write('dist/index.html', 'one')
    await shoal.ok('deploy')
    rmSync(page)
    match(await shoal.fails('deploy'), /compose.yaml:1: .*\.\/dist was sent as files last time, and is empty now/)
    rmSync(join(page, '..'), { recursive: true })
    match(await shoal.fails('deploy'), /is missing now/)
    await shoal.ok('deploy api')
    doesNotMatch((await shoal.bench.keys()).join(), /persistentvolumeclaim/)
  })

  it('says that the files of a folder that was missing at first are not deployed, and how to send them', async () => {
    shoal.compose({ web: { image: 'one', volumes: ['./dist:/www'] } })
    await shoal.ok('deploy')
    shoal.bench.write('dist/index.html', 'one')
    match((await shoal.ok('deploy --diff')).err, /changes to the local files are not deployed; add :ro/)
    shoal.compose({ web: { image: 'one', volumes: ['./dist:/www:ro'] } })
    match((await shoal.ok('deploy --diff')).out, /\+ file \/www\/index.html/)
  })

  it('starts again with a copy that was cut off', async () => {
    const { client, namespace } = shoal.bench
    const claims = client.resource(persistentVolumeClaims)
    const mount = { type: 'bind', source: '/srv/cut', target: '/data', 'x-shoal': { volume: 'cut' } }
    shoal.compose({ db: { image: 'one', volumes: [mount] } })
    await shoal.ok('deploy')
    await shoal.ok('undeploy')
    const partial = await claims.patch('cut', namespace, {
      metadata: { annotations: { 'shoal.dev/import-pending': 'true' } },
    })
    await shoal.ok('deploy')
    notEqual((await claims.get('cut', namespace)).metadata.uid, partial.metadata.uid)
    await shoal.ok('undeploy')
    await shoal.ok('deploy')
    equal(shoal.started('shoal-import-cut').length, 2)
  })

  it('refuses a second database on the same folder', async () => {
    shoal.compose({ db: { image: 'postgres:15', volumes: ['/srv/shop/db:/var/lib/postgresql/data'] } })
    await shoal.ok('deploy')
    match(await shoal.fails('deploy -p staging'), /db of the project shop\d+ runs the same program on \/srv\/shop\/db/)
  })

  it('copies a folder into a volume once, after its users have stopped, and never returns to the folder', async () => {
    const { bench } = shoal
    const mount = { type: 'bind', source: '/srv/moved', target: '/data', 'x-shoal': { volume: 'moved' } }
    const reader = { image: 'one', volumes: ['/srv/moved/public:/www:ro'] }
    const original = { db: { image: 'one', volumes: ['/srv/moved:/data'] }, reader }
    async function checkOnVolume(): Promise<void> {
      const { items } = await bench.client.resource(deployments).list({ namespace: bench.namespace })
      doesNotMatch(JSON.stringify(items.map(({ spec }) => spec?.template.spec?.volumes)), /hostPath|machine/)
      const mounts = items.map(({ spec }) => spec?.template.spec?.containers[0]?.volumeMounts?.[0])
      deepEqual(
        mounts.map((each) => `${each?.name}/${each?.subPath ?? ''}`),
        ['moved/', 'moved/public'],
      )
    }
    shoal.compose(original)
    await shoal.ok('deploy')
    shoal.compose({ db: { image: 'crashing', volumes: [mount] }, reader })
    match(await shoal.fails('deploy db'), /while these services keep using it: reader/)
    match(await shoal.fails('deploy'), /the previous version is running again/)
    deepEqual(bench.happened.slice(2, 4).toSorted(), ['-db:one', '-reader:one'])
    await checkOnVolume()
    shoal.compose({ db: { image: 'two', volumes: [mount] }, reader })
    await shoal.ok('deploy')
    await shoal.ok('rollback')
    await checkOnVolume()
    equal(shoal.started('shoal-import-moved').length, 1)
    shoal.compose(original)
    match(await shoal.fails('deploy'), /is in the volume moved, and the folder is out of date/)
  })
})
