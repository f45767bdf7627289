// Services in the network of a real WireGuard sidecar, through every project command and every way in which the sidecar
// can go. The application sends all the time, and the provider counts what reaches it outside the tunnel.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ContainerRow } from '../../../node/cli/running/containers.ts'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { serve, shell } from '../../support/docker/case.ts'
import { inNetworkOf, Provider, siteAddress } from '../../support/docker/vpn.ts'
import { eventually } from '../../support/eventually.ts'

const common = { image: 'busybox', restart: 'always', stop_grace_period: '1s' }
const joined = { ...common, network_mode: 'service:vpn' }
const sending = `while :; do ping -q -i 0.01 ${siteAddress} >/dev/null 2>&1; sleep 0.01; done`

describe('e2e / root / services in the network of a sidecar', function () {
  this.timeout(400_000)
  const root = mkdtempSync('/var/tmp/shoal-sidecars-')
  const folder = join(root, 'media')
  let cluster: TestCluster
  let provider: Provider
  let allowedOnWire = 0

  /** A process on the machine, by the one network that has the machine's address. */
  async function machinePid(): Promise<number> {
    const network = (await cluster.inside('peer-1', 'readlink', '/proc/self/ns/net')).replaceAll(/\D/g, '')
    return Number((await cluster.must('lsns', '--noheadings', '--output=PID', network)).trim().split('\n')[0])
  }
  const routeToSite = async (): Promise<string> =>
    inNetworkOf(await machinePid(), `ip route replace ${siteAddress} via 198.18.0.1`)

  before(async () => {
    mkdirSync(folder)
    cluster = await TestCluster.up('--peers', '1')
    await cluster.favourPods()
    provider = await Provider.start(join(root, 'vpn'), await machinePid(), 'provider')
    await routeToSite()
  })
  afterEach(async () => equal(await provider.packets('wire'), allowedOnWire, 'packets went round the tunnel'))
  after(async () => {
    provider?.stop()
    await cluster?.purge()
    rmSync(root, { recursive: true, force: true })
  })

  async function shoal(line: string, wanted = 0): Promise<string> {
    const [verb = '', ...rest] = line.split(' ')
    const project = ['deploy', 'why'].includes(verb) ? [] : ['-p', 'media']
    const { status, stdout, stderr } = await cluster.shoal(verb, ...project, ...rest)
    equal(status, wanted, `shoal ${line}:\n${stdout}${stderr}`)
    return stdout + stderr.replace(/^Cluster: .*\n/m, '')
  }

  function deploy(version: string, flags = ''): Promise<string> {
    const services = {
      vpn: {
        ...common,
        command: shell(provider.sidecarScript()),
        cap_add: ['NET_ADMIN'],
        devices: ['/dev/net/tun'],
        volumes: [`${provider.folder}:/vpn:ro`],
        ports: ['8096:8096'],
      },
      store: {
        ...joined,
        command: shell('sleep 2; echo store >/data/who; touch /tmp/up; echo stored; exec sleep 9999'),
        volumes: ['store:/data'],
        healthcheck: { test: ['CMD', 'test', '-e', '/tmp/up'], interval: '2s', retries: 60 },
      },
      seed: { ...joined, restart: 'no', command: ['echo', 'seeded'] },
      player: {
        ...joined,
        command: shell(`echo playing $VERSION; echo player >/data/who; ${serve('song', 8096)}; ${sending}`),
        environment: { VERSION: version },
        volumes: ['player:/data'],
        depends_on: { store: { condition: 'service_healthy' }, seed: { condition: 'service_completed_successfully' } },
      },
      other: { ...common, command: shell(`${serve('other')}; exec sleep 9999`) },
    }
    writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services, volumes: { store: {}, player: {} } }))
    return shoal(`deploy ${folder}${flags}`)
  }

  async function rows(): Promise<Readonly<Record<string, ContainerRow | undefined>>> {
    const lines = (await shoal('ps --all --format json')).trim().split('\n')
    return Object.fromEntries(lines.map((line): ContainerRow => JSON.parse(line)).map((row) => [row.Service, row]))
  }
  const states = async (): Promise<string> =>
    Object.values(await rows())
      .map((row) => `${row?.Service} ${row?.State}`)
      .join(', ')
  const allRun = 'other running, player running, seed exited, store running, vpn running'
  const published = async (): Promise<string> =>
    (await cluster.inside('peer-1', 'curl', '-s', '--noproxy', '*', '-m5', `${cluster.address('peer-1')}:8096`)).trim()

  it('starts them in order behind the tunnel, with their own names and volumes', async () => {
    match(await deploy('1'), /vpn, seed, store, player: ready/)
    await provider.seesTraffic()
    equal(await states(), allRun)
    const log = await shoal('logs vpn store player')
    match(log, /^vpn +\| connecting\n[^]*^store +\| stored\n[^]*^player +\| playing 1$/m)
    doesNotMatch(await shoal('logs store'), /playing|connecting/)
    for (const name of ['store', 'player']) equal(await shoal(`exec ${name} cat /data/who`), `${name}\n`)
    await shoal(`cp player:/data/who ${root}/who`)
    equal(readFileSync(join(root, 'who'), 'utf8'), 'player\n')
    equal(await published(), 'song')
    equal(await shoal('exec player wget -qO- other'), 'other\n')
    equal(await shoal('exec other wget -qO- vpn:8096'), 'song\n')
    match(await shoal('why player -n media'), /healthy/)
    match(await deploy('1'), /media is up to date/)
  })

  it('restarts, stops and starts one of them alone', async () => {
    const before = await rows()
    await shoal('restart player')
    const after = await rows()
    deepEqual([after['player']?.Restarts, after['player']?.Name], [1, before['player']?.Name])
    match(await shoal('stop store'), /store: stopped/)
    equal(await states(), allRun.replace('store running', 'store exited'))
    equal(await published(), 'song')
    await shoal('start store')
    equal(await states(), allRun)
    equal((await rows())['vpn']?.Restarts, 0)
    match(await shoal('scale player=2', 1), /shares its network/)
  })

  it('gives a one-off container no way round the tunnel', async () => {
    match(
      await shoal(`run --rm player ping -c2 -W1 ${siteAddress}`, 1),
      /reaches only the project[^]*permission denied/,
    )
    match(await shoal(`run --rm player nc -w2 ${siteAddress} 80`, 1), /timed out/)
  })

  it('cuts them off when the sidecar dies while the daemon is down, and brings them back', async () => {
    const pid = await shoal('exec vpn readlink /proc/self/ns/pid')
    const listed = await cluster.must('lsns', '--noheadings', '--output=PID', pid.replaceAll(/\D/g, ''))
    await cluster.whileDown('peer-1', async () => {
      process.kill(Math.min(...listed.trim().split('\n').map(Number)), 'SIGKILL')
      await eventually(
        'the end of the traffic',
        async () => {
          const count = await provider.packets('tunnel')
          await run('sleep', ['2'])
          return (await provider.packets('tunnel')) === count
        },
        60_000,
      )
    })
    await provider.seesTraffic()
    await eventually('all to run', async () => (await states()) === allRun, 120_000)
    equal(await published(), 'song')
  })

  it('restarts and stops them with the sidecar', async () => {
    const before = (await rows())['player']?.Name
    await shoal('restart vpn')
    notEqual((await rows())['player']?.Name, before)
    await provider.seesTraffic()
    match(await shoal('stop vpn'), /player: stopped, since it uses the network of vpn/)
    await shoal('start player')
    await provider.seesTraffic()
    equal(await states(), allRun)
  })

  it('deploys one of them, rolls back, and keeps the log of each', async () => {
    await shoal('stop player')
    await deploy('2', ' player')
    equal(await shoal('logs --no-log-prefix player'), 'playing 2\n')
    match(await shoal('rollback'), /player: this changes VERSION/)
    await provider.seesTraffic()
    const log = await shoal('logs --since 1h player')
    match(log, /playing 1[^]*playing 2[^]*^player +\| playing 1$/m)
    doesNotMatch(log, /connecting/)
  })

  it('waits for the tunnel after a reboot', async () => {
    await cluster.shoal('machine', 'kill', 'peer-1')
    await cluster.shoal('machine', 'start', 'peer-1')
    await provider.connect(await machinePid(), 'provider')
    await routeToSite()
    await provider.seesTraffic()
  })

  it('is watched by a provider that does count what other services send', async () => {
    await shoal(`exec other ping -c1 ${siteAddress}`)
    allowedOnWire = 1
  })
})
