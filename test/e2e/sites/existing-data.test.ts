// A project's first deployment with the data that it has: a local ./data, and volumes of a real Docker on one of two
// nodes. Copies are interrupted, disturbed and repeated. Needs root.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { machineLayout } from '../../../node/cli/machines/layout.ts'
import { writersByDocker } from '../../../node/deploy/data/local-writers.ts'
import type { PersistentVolumeClaim } from '../../../node/objects/generated/core-v1.ts'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { type DockerDaemon, startDockerDaemon } from '../../support/docker/daemon.ts'
import { withDaemon } from '../../support/docker/engines.ts'

const launcher = join(import.meta.dirname, '../../../shoal')

/** Every entry with its type, owner, mode, links, time and content. It runs in BusyBox on both sides. */
const describeTree = `cd "$0"; find . | sort | while read -r name; do
  stat -c '%N %F %u:%g %a' "$name"; [ -L "$name" ] || [ ! -f "$name" ] || { stat -c '%h %Y' "$name"; md5sum <"$name"; }
done | od -c | md5sum`

const oddFiles = `mkdir -p data/empty data/private; cd data
head -c 3M /dev/urandom > private/rows.db; ln private/rows.db hard; ln -s private/rows.db soft; ln -s /etc/passwd out
truncate -s 200M sparse; echo end >> sparse; mkfifo pipe; echo latin > "$(printf 'caf\\351')"; echo dash > ./--help
echo long > "private/$(printf 'x%.0s' $(seq 200))"; echo run > tool; chown -R 999:998 .; chown 3000000:7 tool
chmod 4750 tool; chmod 700 private; chmod 600 hard; chmod 750 .`

describe('e2e / sites / existing data', function () {
  this.timeout(600_000)
  const folder = mkdtempSync('/var/tmp/shoal-data-')
  let cluster: TestCluster
  let daemon: DockerDaemon
  let dockerNode: string
  let otherNode: string

  const docker = (...args: readonly string[]): Promise<string> => withDaemon(daemon, ['docker', ...args])
  const environment = (): NodeJS.ProcessEnv => ({
    ...process.env,
    SHOAL_HOME: cluster.home,
    KUBECONFIG: cluster.kubeconfig,
    // As on a laptop, the command has no way to the node's Docker.
    DOCKER_HOST: `unix://${folder}/none.sock`,
  })
  const sh = (name: string, script: string): string =>
    execFileSync('bash', ['-ec', script], { cwd: join(folder, name), encoding: 'utf8' }).trim()

  function project(name: string, volumes: readonly string[], script = '', node?: string): void {
    mkdirSync(join(folder, name), { recursive: true })
    const deploy = node === undefined ? undefined : { placement: { constraints: [`node.hostname==${node}`] } }
    const app = { image: 'busybox', init: true, restart: 'always', command: ['sleep', '9999'], volumes, deploy }
    writeFileSync(join(folder, name, 'compose.yaml'), JSON.stringify({ services: { app }, volumes: { db: {} } }))
    sh(name, script)
  }

  /** `onCopy` is called when the first copy begins. */
  async function deploy(
    name: string,
    flags: readonly string[] = [],
    { onCopy, wrapper = [] }: { readonly onCopy?: (pid: number) => void; readonly wrapper?: readonly string[] } = {},
  ): Promise<{ readonly status: number | null; readonly said: string }> {
    const [file = '', ...args] = [...wrapper, launcher, 'deploy', join(folder, name), ...flags]
    const child = spawn(file, args, { env: environment(), stdio: ['ignore', 'ignore', 'pipe'] })
    let said = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      const hadBegun = said.includes('  copying ')
      said += text
      if (!hadBegun && said.includes('  copying ') && child.pid !== undefined) onCopy?.(child.pid)
    })
    await once(child, 'close')
    return { status: child.exitCode, said }
  }

  async function deployed(name: string, ...flags: readonly string[]): Promise<string> {
    const { status, said } = await deploy(name, flags)
    equal(status, 0, said)
    return said
  }

  async function refused(expected: RegExp, ...args: Parameters<typeof deploy>): Promise<void> {
    const { status, said } = await deploy(...args)
    match(said, expected)
    ok(status !== 0, said)
  }

  async function shoal(...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await run(launcher, args, environment(), '')
    equal(status, 0, stderr)
    return stdout.trim()
  }

  const inApp = (name: string, script: string, ...args: readonly string[]): Promise<string> =>
    shoal('exec', '-p', name, 'app', 'sh', '-c', script, ...args)
  const underDocker = async (mount: string, script: string): Promise<string> =>
    (
      await docker('run', '--rm', '--network=none', '-v', `${mount}:/data`, 'busybox', 'sh', '-c', script, '/data')
    ).trim()
  const claims = async (name: string): Promise<readonly string[]> =>
    (await cluster.get<{ items: PersistentVolumeClaim[] }>('pvc', '-n', name)).items.map(
      ({ metadata }) => metadata.name ?? '',
    )
  const podOf = (name: string): Promise<string> =>
    cluster.kubectl.ok(['get', 'pods', '-n', name, '-o', 'jsonpath={.items[*].metadata.uid} {.items[*].spec.nodeName}'])

  /** A container as Docker Compose labels it. */
  const startContainer = (name: string, ...mounts: readonly string[]): Promise<string> =>
    docker(
      ...['run', '--detach', '--init', '--network=none', `--name=${name}-app-1`],
      ...[`--label=com.docker.compose.project=${name}`, '--label=com.docker.compose.service=app'],
      ...mounts.map((mount) => `--volume=${mount}`),
      ...['busybox', 'sleep', '9999'],
    )

  before(async () => {
    cluster = await TestCluster.up('--peers', '2')
    await cluster.favourPods()
    ;[otherNode = '', dockerNode = ''] = cluster.names
    const root = join(machineLayout(cluster.home, 0, 2).lib, 'docker')
    daemon = await startDockerDaemon(folder, { 'data-root': root })
    await docker('load', '--input', join(cluster.home, 'images', 'busybox.tar'))
  })
  after(async () => {
    await daemon?.stop()
    await cluster?.purge()
    rmSync(folder, { recursive: true, force: true })
  })

  it('names a full disk, before the copy or during it, and frees the space', async () => {
    const volumes = '/var/lib/shoal/volumes'
    const onNode = (script: string): Promise<string> => cluster.inside(otherNode, 'sh', '-c', script)
    await onNode(`mkdir -p ${volumes} && mount -t tmpfs -o size=20m,nr_inodes=300 small ${volumes}`)
    project('full', ['./data:/data'], 'mkdir data; head -c 30M /dev/urandom > data/large', otherNode)
    await refused(/\.\/data was not copied: it needs 31\.5 MB, and \S+ has room for/, 'full')
    sh('full', 'rm data/large; cd data; for name in $(seq 600); do echo $name > row-$name; done')
    await refused(/\.\/data was not copied: .*No space left on device/s, 'full')
    deepEqual(await claims('full'), [])
    equal((await onNode(`find ${volumes} -name 'row-*'`)).trim(), '')
    await onNode(`mount -o remount,size=2g,nr_inodes=1m ${volumes}`)
  })

  it('copies no ./data that a container writes, or that cannot be read whole', async () => {
    project('odd', ['./data:/data', './app.db:/app.db'], `${oddFiles}; head -c 2M /dev/urandom > ../app.db`, dockerNode)
    const data = join(folder, 'odd/data')
    const id = await startContainer('other', `${data}/private:/rows`)
    await refused(new RegExp(`can write to \\./data: ${id.slice(0, 12)}`), 'odd', ['--yes'])
    deepEqual(await writersByDocker(data, join(folder, 'odd'), daemon.environment), ['other-app-1'])
    await docker('rm', '--force', 'other-app-1')
    const wrapper = ['setpriv', '--bounding-set=-dac_override,-dac_read_search']
    await refused(/\.\/data cannot be copied: .*permission denied.*sudo/s, 'odd', [], { wrapper })
    deepEqual(await claims('odd'), [])
  })

  it('keeps owners, modes, links, holes and odd names, and copies a single file', async () => {
    await startContainer('reader', `${join(folder, 'odd/data')}:/data:ro`, `${folder}:/everything`)
    match(await deployed('odd'), /copying \.\/data \(3\.\d MB\) into the volume folder-data/)
    await docker('rm', '--force', 'reader-app-1')
    equal(await inApp('odd', describeTree, '/data'), await underDocker(join(folder, 'odd/data'), describeTree))
    ok(Number(await inApp('odd', 'stat -c %b /data/sparse')) < 1000)
    equal(await inApp('odd', 'md5sum < /app.db'), sh('odd', 'md5sum < app.db'))
  })

  it('never overwrites what the application has written, and says if the source has moved on', async () => {
    await inApp('odd', 'echo application > /data/tool')
    const pod = await podOf('odd')
    sh('odd', 'echo local > data/tool')
    match(await deployed('odd'), /is up to date/)
    equal(await podOf('odd'), pod)
    await shoal('undeploy', 'odd', '--yes')
    await refused(/\.\/data has changed since it was copied.*--yes/s, 'odd')
    doesNotMatch(await deployed('odd', '--yes'), /copying/)
    equal(await inApp('odd', 'cat /data/tool'), 'application')
  })

  it('begins again after a copy was interrupted, disturbed or killed', async () => {
    project(
      'cut',
      ['./data:/data'],
      'mkdir data; head -c 150M /dev/urandom > data/large; echo one > data/last',
      dockerNode,
    )
    await refused(/interrupted/, 'cut', [], { onCopy: (pid) => process.kill(pid, 'SIGINT') })
    deepEqual(await claims('cut'), [])
    const onCopy = (): void => appendFileSync(join(folder, 'cut/data/last'), 'two\n')
    await refused(/it changed during the copy|changed as we read it/, 'cut', [], { onCopy })
    await refused(/copying/, 'cut', [], { onCopy: (pid) => process.kill(pid, 'SIGKILL') })
    deepEqual(await claims('cut'), ['folder-data'])
    // The pause makes the copy long enough for a line of progress.
    const pause = (pid: number): void => {
      process.kill(pid, 'SIGSTOP')
      setTimeout(() => process.kill(pid, 'SIGCONT'), 6_000)
    }
    const { status, said } = await deploy('cut', [], { onCopy: pause })
    equal(status, 0, said)
    match(said, /\.\/data: [\d.]+ [kM]B of 157\.\d MB/)
    equal(await inApp('cut', describeTree, '/data'), await underDocker(join(folder, 'cut/data'), describeTree))
  })

  it("offers Docker's volumes, copies none that is in use, and runs the service on their node", async () => {
    project('shop', ['db:/data', '/anonymous'])
    await startContainer('shop', 'shop_db:/data', '/anonymous')
    await docker('exec', 'shop-app-1', 'sh', '-c', 'echo rows > /data/a; chown 999 /data/a; echo b > /anonymous/b')
    await refused(/the Docker volume shop_db.*--copy-docker-volumes.*--no-copy-docker-volumes/s, 'shop')
    await refused(/can write to the Docker volume .*: shop-app-1/, 'shop', ['--copy-docker-volumes'])
    await docker('stop', 'shop-app-1')
    const before = await underDocker('shop_db', describeTree)
    match(await shoal('deploy', join(folder, 'shop'), '--diff'), /\+ a copy of the Docker volume shop_db/)
    const command = `${launcher} deploy ${join(folder, 'shop')}`
    const typed = await run('script', ['-qec', command, '/dev/null'], { ...environment(), CI: '' }, 'copy\n', 300_000)
    equal(typed.status, 0, typed.stdout)
    deepEqual(
      [await inApp('shop', describeTree, '/data'), await underDocker('shop_db', describeTree)],
      [before, before],
    )
    equal(await inApp('shop', 'cat /anonymous/b'), 'b')
    match(await podOf('shop'), new RegExp(` ${dockerNode}$`))
  })

  it('takes the ./data that Docker has on the node when the command runs in a clone', async () => {
    project('server', [], 'mkdir data; echo production > data/rows')
    await startContainer('clone', `${join(folder, 'server/data')}:/data`)
    await docker('stop', 'clone-app-1')
    project('clone', ['./data:/data'], 'mkdir data; echo development > data/rows')
    await deployed('clone', '--yes')
    equal(await inApp('clone', 'cat /data/rows'), 'production')
    match(await deployed('clone'), /is up to date/)
  })

  it('starts no second server on a host folder that Docker still serves', async () => {
    const mount = `${join(folder, 'server/data')}:/data`
    await startContainer('twin', mount)
    project('twin', [mount])
    await refused(/can write to .*server\/data on \S+: twin-app-1/, 'twin', ['--yes'])
    await docker('rm', '--force', 'twin-app-1')
  })

  it("gives a limited user their own ./data and none of Docker's, and starts empty if told so", async () => {
    const kubeconfig = `--kubeconfig=${cluster.file('ci', await shoal('user', 'add', 'ci', '--project', 'limited'))}`
    project('limited', ['db:/db', './data:/data'], 'mkdir data; echo own > data/a; chown 7 data/a; chmod 600 data/a')
    sh('limited', `sed -i 's/"db":{}/"db":{"name":"shop_db"}/' compose.yaml`)
    await refused(/only an administrator/, 'limited', [kubeconfig, '--copy-docker-volumes'])
    match(await deployed('limited', kubeconfig, '--yes'), /Docker's volumes were not checked/)
    equal(await inApp('limited', 'ls -A /db; stat -c "%u %a" /data/a'), '7 600')
    await underDocker('fresh_db', 'echo old > /data/rows')
    project('fresh', ['db:/data'])
    await refused(/SHOAL_DOCKER_DATA_FOUND/, 'fresh')
    await deployed('fresh', '--no-copy-docker-volumes')
    equal(await inApp('fresh', 'ls -A /data'), '')
  })
})
