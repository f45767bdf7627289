// The commands for a deployed project against a real container runtime: streams, terminals, files, ports, and what a
// later deployment does with stopped and scaled services.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { type CommandResult, run, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { projectFolder } from '../../support/projects/folders.ts'

const compose = `
name: shop
x-base: &base { image: busybox, stop_grace_period: 1s }
services:
  web:
    <<: *base
    command: sh -c 'echo "started $$VERSION"; echo served > /index.html; nc -ll -p 7 -e cat & httpd -f -h /; exit 1'
    environment: { VERSION: "\${VERSION:-1}" }
    expose: [80]
    depends_on: [db]
  db:
    <<: *base
    command: sleep 3600
    volumes: [data:/var/lib/postgresql/data]
  agent:
    <<: *base
    command: sleep 3600
    environment: { dotted.name: kept }
    deploy: { mode: global }
  report:
    <<: *base
    command: echo reported
    x-shoal: { schedule: "* * * * *" }
volumes: { data: }
`
const waitMs = 120_000
const blob = randomBytes(12 * 1024 * 1024)

describe('e2e / service commands', function () {
  this.timeout(400_000)
  const children: ChildProcess[] = []
  let cluster: TestCluster
  let folder: string

  const environment = (): NodeJS.ProcessEnv => ({
    ...process.env,
    SHOAL_HOME: cluster.home,
    PATH: `${join(import.meta.dirname, '../../..')}:${process.env['PATH']}`,
  })
  const bashArguments = (script: string): string[] => ['-c', `set -e -o pipefail; cd ${folder}; ${script}`]
  const attempt = (script: string): Promise<CommandResult> =>
    run('bash', bashArguments(script), environment(), undefined, 300_000)

  async function sh(script: string): Promise<string> {
    const { status, stdout, stderr } = await attempt(script)
    equal(status, 0, `${script}\n${stdout}${stderr}`)
    return stdout
  }

  async function fails(script: string, status: number, message: RegExp): Promise<void> {
    const result = await attempt(script)
    match(result.stderr, message)
    equal(result.status, status)
  }

  /** Its input stays open. */
  function background(command: string) {
    const child = spawn('bash', bashArguments(`exec ${command}`), { env: environment() })
    children.push(child)
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (bytes: Buffer) => (output += bytes.toString()))
    const prints = async (pattern: RegExp): Promise<string> => {
      await eventually(`${pattern.source} from ${command}`, () => pattern.test(output) || child.stdout.closed, waitMs)
      match(output, pattern)
      return pattern.exec(output)?.[1] ?? ''
    }
    const status = new Promise((resolve) => child.once('close', resolve))
    return { child, prints, status, output: () => output }
  }

  before(async () => {
    folder = projectFolder({ 'compose.yaml': compose, blob, 'site/a b/ü.txt': 'text', 'site/empty/': '' })
    cluster = await TestCluster.up('--peers', '1')
    await cluster.favourPods()
    await sh('shoal deploy')
  })
  afterEach(() => {
    for (const child of children.splice(0)) child.kill()
  })
  after(() => cluster?.purge())

  it('ls and ps list projects and containers, from any folder', async () => {
    match(await sh('shoal ls'), /^shop +.*running\(\d\).* 1 /m)
    match(await sh('cd /; shoal -p shop ps'), /^web-\S+ +web +Up \S+ +0 +peer-1 +80\/tcp/m)
    await fails('shoal ps wbe', 1, /no deployed service wbe; it has: agent, db, report, web/)
  })

  for (const command of ['shoal exec', 'shoal run --rm']) {
    it(`${command} passes binary data both ways to a slow reader, and ends the input`, async () => {
      await sh(`${command} web cat < blob | { dd bs=1 count=1 status=none; sleep 3; cat; } | cmp - blob`)
    })

    it(`${command} keeps the outputs apart, takes flags, and returns the exit status`, async () => {
      const script = 'echo "$A $VERSION $PWD $(id -un)"; echo problem >&2; exit 7'
      const { status, stdout, stderr } = await attempt(
        `${command} -T -e 'A=$(VERSION) $$' -w /etc -u nobody web sh -c '${script}'`,
      )
      match(stderr, /^problem$/m)
      deepEqual([status, stdout], [7, '$(VERSION) $$ 1 /etc nobody\n'])
      await fails(`${command} web no-such-program`, 127, /no-such-program.* not found/)
      match(await sh(`${command} agent env`), /^dotted.name=kept$/m)
      equal(await background(`${command} web true`).status, 0)
    })

    it(`${command} loses nothing if the reader stalls while the command ends`, async () => {
      const writer = 'tee /written < /dev/zero & sleep 3; killall -9 tee; wc -c < /written >&2'
      const { status, stdout, stderr } = await attempt(
        `${command} web sh -c '${writer}' | { dd bs=1 count=1 status=none; sleep 8; cat; } | wc -c`,
      )
      equal(status, 0, stderr)
      ok(Number(stdout) >= Number(/^\d+$/m.exec(stderr)?.[0]), `${stdout} ${stderr}`)
    })

    it(`${command} returns the status of a command that leaves its input unread`, async () => {
      await fails(`${command} web sh -c 'sleep 1; echo enough >&2; exit 3' < /dev/zero`, 3, /enough\n$/)
    })

    it(`${command} has a terminal that follows the window`, async () => {
      const session = background(`script -qec 'tty; stty rows 30 cols 100; exec ${command} web sh' /dev/null`)
      const device = await session.prints(/(\/dev\/pts\/\d+)\s/)
      await session.prints(/# /)
      session.child.stdin.write('until stty size | grep "40 120"; do stty size; sleep 1; done; exit 5\n')
      await session.prints(/30 100/)
      await sh(`stty -F ${device} rows 40 cols 120`)
      equal(await session.status, 5)
    })
  }

  it('run reads the log if no shell is found', async () => {
    const { status, stdout, stderr } = await attempt(
      "echo piped | shoal run --rm -e PATH=/none web /bin/sh -c '/bin/cat; exit 4'",
    )
    match(stderr, /the image has no sh/)
    deepEqual([status, stdout], [4, 'piped\n'])
  })

  it('a one-off container gets no requests, and ends with Ctrl-C', async () => {
    const oneOff = background("shoal run web sh -c 'echo one-off > /index.html; httpd -h /; echo listening; sleep 600'")
    await oneOff.prints(/listening/)
    equal(await sh("shoal exec db sh -c 'for i in $(seq 20); do wget -qO- http://web/; done' | sort -u"), 'served\n')
    oneOff.child.kill('SIGINT')
    equal(await oneOff.status, 130)
    await eventually(
      'its removal',
      async () =>
        (await cluster.kubectl.ok(['get', 'pods,jobs,secrets', '-A', '-l', 'shoal.dev/one-off', '-o', 'name'])) === '',
      waitMs,
    )
  })

  it('a database gets no second writer unasked', async () => {
    const write = 'db touch /var/lib/postgresql/data/file'
    await fails(`shoal run --rm ${write}`, 1, /--share-volumes.*Read-only file system/s)
    await fails('shoal scale db=2', 1, /same volume/)
    await sh(`shoal run --rm --share-volumes ${write}; shoal stop db; shoal run --rm ${write}; shoal start db`)
  })

  it('cp copies files and folders both ways', async () => {
    await sh(
      'shoal cp site web:/copy; shoal cp blob web:/copy/renamed; shoal cp web:/copy back; cmp blob back/renamed; diff -r -x renamed site back',
    )
    await sh('shoal cp web:copy/renamed single; cmp blob single')
    await sh('shoal cp web:/copy - | shoal cp - db:/etc; shoal exec db test -d /etc/copy/empty')
    await fails('shoal cp web:/missing .', 1, /\/missing does not exist/)
  })

  it('logs -f and port-forward outlast a deployment, which keeps the scale', async () => {
    await sh('shoal scale web=2')
    equal(await sh('shoal logs --no-log-prefix web'), 'started 1\nstarted 1\n')
    const logs = background('shoal logs -f web')
    const forwarding = background('shoal port-forward web :80 :7 :9')
    const [http, echo, closed] = await Promise.all(
      [80, 7, 9].map((port) => forwarding.prints(new RegExp(`:(\\d+) to web:${port}`))),
    )
    await logs.prints(/started 1.*started 1/s)

    const socket = connect(Number(echo), '127.0.0.1')
    socket.write(blob)
    socket.on('data', () => socket.bytesRead === blob.length && socket.end())
    ok((await buffer(socket)).equals(blob))
    await buffer(connect(Number(closed), '127.0.0.1'))
    await forwarding.prints(/web:9: nothing listens/)

    await sh('VERSION=2 shoal deploy')
    await logs.prints(/started 2.*started 2/s)
    equal(logs.output().match(/started/g)?.length, 4)
    equal(await (await fetch(`http://127.0.0.1:${http}/`)).text(), 'served\n')
  })

  it('logs include the run before a crash', async () => {
    await attempt('shoal exec --index 1 web killall httpd')
    await eventually(
      'the restart',
      async () => /"running".*"Restarts":1/.test(await sh('shoal ps --format json web')),
      waitMs,
    )
    equal((await sh('shoal logs --index 1 web')).match(/started 2/g)?.length, 2)
  })

  it('logs --since include Pods that are gone, and -f continues without a line twice', async () => {
    equal(await sh('shoal logs --since 1h --no-log-prefix web | grep started | cut -c9 | xargs'), '1 1 2 2 2\n')
    const logs = background('shoal logs --since 1h -f web')
    await logs.prints(/(started 2.*){3}/s)
    await sh(`shoal exec web sh -c 'echo later > /proc/1/fd/1'`)
    await logs.prints(/later/)
    equal(logs.output().match(/started/g)?.length, 5)
  })

  it('a scheduled service runs by itself', async () => {
    await background('shoal logs -f report').prints(/report-\d+-\w+ +\| reported/)
  })

  it('restart replaces containers, and the next deployment leaves them', async () => {
    const before = await sh('shoal ps -q db')
    notEqual(await sh('shoal restart db; shoal ps -q db'), before)
    match(await sh('VERSION=2 shoal deploy 2>&1'), /up to date/)
  })

  it('stop ends all kinds of services, and a deployment starts them as they were', async () => {
    match(await sh('shoal run -d agent sleep 600'), /^agent-run-/)
    match(await sh('shoal stop -t 0 2>&1'), /web: stopped.*db: stopped/s)
    equal(await sh('shoal ps -q web db agent'), '')
    await fails('shoal exec web true', 1, /web is not running/)
    equal((await sh('VERSION=2 shoal deploy 2>&1')).match(/was stopped/g)?.length, 4)
    equal(await sh('shoal ps -q web db agent | cut -d- -f1 | xargs'), 'web web db agent\n')
  })
})
