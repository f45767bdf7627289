// The deployments after the first, on a real peer: what the containers find in their volumes after a failure, a
// rollback, an undo, and the move of a host folder into a volume.
import { equal, match } from 'node:assert/strict'
import { join } from 'node:path'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { projectFolder, writeFiles } from '../../support/projects/folders.ts'

const launcher = join(import.meta.dirname, '../../../shoal')

const site = `
services:
  seed:
    image: busybox
    command: sh -c 'echo row >> /www/rows'
    volumes: ["www:/www"]
  assets:
    image: busybox
    command: sh -c 'echo \${V} > /www/index.html'
    volumes: ["www:/www"]
  web:
    image: busybox
    init: true
    command: sh -c '[ \${V} = bad ] || exec httpd -f -p 8000 -h /www'
    expose: [8000]
    volumes: ["www:/www:ro"]
    deploy: { update_config: { order: stop-first } }
    depends_on: { assets: { condition: service_completed_successfully } }
volumes: { www: }
`

const store = (mount: string, version = 1): string => `
name: store
services:
  db:
    image: busybox
    command: sleep 360${version}
    stop_grace_period: 1s
    volumes:
      - ${mount}
`

describe('e2e / sites / redeploy', function () {
  this.timeout(300_000)
  const folder = projectFolder({})
  let cluster: TestCluster

  /** Runs a line of shell in the project's folder, with only a kubeconfig. Answers all that it has printed. */
  async function type(line: string, status = 0): Promise<string> {
    const own = { SHOAL: launcher, SHOAL_HOME: join(folder, '../home'), KUBECONFIG: cluster.kubeconfig, CI: '' }
    const result = await run('env', ['-C', folder, 'sh', '-c', line], { ...process.env, ...own }, undefined, 200_000)
    const printed = result.stderr + result.stdout
    process.stdout.write(`${line}\n${printed}`.replaceAll(/^(?=.)/gm, '        '))
    equal(result.status, status, printed)
    return printed
  }
  const within = async (project: string, service: string, script: string): Promise<string> =>
    (await cluster.kubectl.ok(['exec', '-n', project, `deployment/${service}`, '--', 'sh', '-ec', script])).trim()
  const served = (): Promise<string> => within('shop', 'web', 'cat /www/index.html /www/rows')

  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
  })
  after(() => cluster?.purge())

  it('serves the good files after a bad version, and seeds once', async () => {
    writeFiles(folder, site)
    await type('V=good "$SHOAL" deploy')
    match(await type('V=bad "$SHOAL" deploy', 1), /web ended with status 0.*restart: "no"/)
    await type('V=good "$SHOAL" deploy')
    equal(await served(), 'good\nrow')
  })

  it('asks at a terminal if the flags differ', async () => {
    const printed = await type(`echo no | V=good script -qec '"$SHOAL" deploy -e DEBUG=1' /dev/null`, 1)
    match(printed, /last time: no -e; now: -e DEBUG[^]*Type shop to continue/)
  })

  it('rolls the files back with the service', async () => {
    await type('V=new "$SHOAL" deploy web')
    equal(await served(), 'new\nrow')
    match(await type('cd / && "$SHOAL" rollback -p shop && "$SHOAL" history -p shop'), /3 \(current\).*rollback to 1/)
    equal(await served(), 'good\nrow')
  })

  it('does not seed again after an undo', async () => {
    await type('"$SHOAL" undeploy shop && "$SHOAL" undo --yes && V=good "$SHOAL" deploy')
    equal(await served(), 'good\nrow')
  })

  it('keeps a second project off a host folder, and moves that into a volume with owners, modes and links', async () => {
    const path = '/var/lib/store'
    writeFiles(folder, store(`${path}:/data`))
    const [, line = ''] = /is in no backup.*write: (.*)/.exec(await type('"$SHOAL" deploy')) ?? []
    await within(
      'store',
      'db',
      'cd /data; echo one > .rows; ln .rows hard; ln -s .rows soft; chown 70:71 . .rows; chmod 700 .',
    )
    const listing = (): Promise<string> => within('store', 'db', 'cd /data; stat -c "%N %u:%g %a %h" . .rows hard soft')
    const before = await listing()
    match(await type('"$SHOAL" deploy -p staging', 1), /db of the project store runs the same program/)

    writeFiles(folder, store(line.replace(path, `${path}-mistyped`)))
    match(await type('"$SHOAL" deploy', 1), /is empty on this machine[^]*the previous version is running again/)
    writeFiles(folder, store(line, 2))
    await type('"$SHOAL" deploy')
    equal(await listing(), before)
    await within('store', 'db', 'echo two >> /data/.rows')
    await type('"$SHOAL" rollback')
    equal(await within('store', 'db', 'cat /data/.rows'), 'one\ntwo')
    equal((await cluster.inside('peer-1', 'cat', `${path}/.rows`)).trim(), 'one')
  })
})
