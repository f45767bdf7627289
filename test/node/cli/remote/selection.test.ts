// Which of two clusters a command reaches: at a terminal by the one rule, and in a script the one that it reached in
// 0.3.0. The local clusters are files and a process that look like them; the command lines reach real servers.
import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { machineLayout, yardLayout } from '../../../../node/cli/machines/layout.ts'
import { runCli } from '../../../../node/cli/program.ts'
import { clusterNotChosen } from '../../../../node/cli/remote/errors.ts'
import { hasOwnDaemon, selectCluster, type SelectingFlags } from '../../../../node/cli/remote/selection.ts'
import type { CliContext } from '../../../../node/cli/verb.ts'
import { verbs } from '../../../../node/cli/verbs/registry.ts'
import { ControlServer } from '../../../../node/control/control-server.ts'
import { alreadyMember } from '../../../../node/control/errors.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { answering } from '../../../integration/guards/guard.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { declaredRoutes } from '../../../support/cli/control-routes.ts'

/** Routes whose refusal tells who was asked. */
const refusingAs = (name: string) =>
  Object.fromEntries(declaredRoutes.map((route) => [route, () => Promise.reject(alreadyMember.make({ name }))]))

function write(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  return path
}

describe('cli / remote / selection', () => {
  let near: ApiFixture
  let far: ApiFixture
  let command: TestCommand
  let yard: ChildProcess | undefined
  let listed: string | undefined
  let said: string[] = []

  before(async () => {
    ;[near, far] = await Promise.all([ApiFixture.start(), ApiFixture.start()])
    far.routes = refusingAs('far')
  })
  after(() => Promise.all([near.stop(), far.stop()]))
  beforeEach(() => {
    command = new TestCommand()
    listed = undefined
  })
  afterEach(async () => {
    yard?.kill('SIGKILL')
    await command.end()
  })

  const daemon = (): string => join(command.directory, 'daemon')
  const home = (): string => command.context.home
  const installDaemon = (ca = near.authority.certificate) => write(join(daemon(), 'certificates/authority.crt'), ca)
  const usualKubeconfig = (api: ApiFixture) => write(join(command.directory, '.kube/config'), api.kubeconfig(api.admin))

  function exportKubeconfig(api: ApiFixture): void {
    listed = write(join(command.directory, 'listed'), api.kubeconfig(api.admin))
  }

  async function startYard(): Promise<void> {
    const layout = yardLayout(home())
    write(layout.config, JSON.stringify({ home: home(), subnet: 4, peers: 1 }))
    write(layout.kubeconfig, near.kubeconfig(near.admin))
    const started = spawn(process.execPath, ['-e', 'console.log("up"); process.stdin.resume()', home()])
    yard = started
    await once(started.stdout, 'data')
    write(layout.pidFile, String(started.pid))
  }

  /** Runs `work` in a script, or at a terminal if there is an answer. */
  async function typing<T>(answer: string | undefined, work: (context: CliContext) => Promise<T>): Promise<T> {
    const { isTTY } = process.stdout
    const say = (line: string): void => void said.push(line)
    const environment = { HOME: command.directory, KUBECONFIG: listed }
    const context = { ...command.context, environment, isWatched: answer !== undefined, out: say, err: say }
    said = []
    process.stdout.isTTY = answer !== undefined
    return answering(answer, () => work({ ...context, nameCluster: say })).finally(() => (process.stdout.isTTY = isTTY))
  }

  function select(name: string, answer?: string, flags: SelectingFlags = {}): Promise<SelectingFlags> {
    const verb = verbs.find(({ usage }) => `${usage} `.startsWith(`${name} `))
    return typing(answer, (context) => selectCluster(context, required(verb, name), flags, daemon()))
  }

  async function assertNoChoice(): Promise<void> {
    for (const name of ['deploy', 'undeploy', 'status', 'undo'])
      for (const answer of [undefined, '1']) deepEqual([await select(name, answer), said], [{}, []], name)
  }

  it('says nothing if there is one cluster, however many ways lead to it', async () => {
    usualKubeconfig(near)
    await assertNoChoice()
    installDaemon(far.authority.certificate + near.authority.certificate)
    await assertNoChoice()
    exportKubeconfig(near)
    await assertNoChoice()
    await startYard()
    await assertNoChoice()
  })

  it('warns before a change goes to the local cluster because KUBECONFIG names a missing file', async () => {
    await startYard()
    listed = join(command.directory, 'not-written-yet')
    for (const name of ['deploy', 'status', 'kubeconfig']) deepEqual([await select(name), said], [{}, []], name)
    deepEqual(await select('volume purge'), {})
    match(said.join(), /^warning: using the local cluster, because KUBECONFIG names no file/)
  })

  it('warns of a missing KUBECONFIG only if there is a local cluster, and none of its files exists', async () => {
    const warnings = () => select('volume purge').then(() => said.length)
    const missing = join(command.directory, 'missing')
    listed = missing
    deepEqual(await warnings(), 0)
    installDaemon()
    deepEqual(await warnings(), 1)
    exportKubeconfig(near)
    listed = `${missing}:${listed}`
    deepEqual(await warnings(), 0)
  })

  it('a script must name one of two clusters to delete a volume', async () => {
    await startYard()
    exportKubeconfig(far)
    await rejects(select('volume delete', undefined, { yes: true }), /no cluster was chosen: pass --context/)
    deepEqual(await select('volume delete', undefined, { context: 'far' }), { context: 'far' })
    deepEqual(await select('volume delete', '1'), { context: 'test' }, 'a person is asked')
  })

  it('`shoal up` comes before ~/.kube/config, as it always has', async () => {
    usualKubeconfig(far)
    await startYard()
    await assertNoChoice()
  })

  it('at a terminal, KUBECONFIG comes before a local cluster', async () => {
    exportKubeconfig(far)
    for (const addLocal of [installDaemon, startYard]) {
      await addLocal()
      for (const name of ['deploy', 'ls', 'status', 'diff']) {
        deepEqual(await select(name, 'not asked'), { context: 'test' }, name)
        match(said.join(), /^warning: using the cluster test .* Pass --context test to keep it/)
      }
    }
  })

  it("at a terminal, this machine's daemon comes before ~/.kube/config", async () => {
    usualKubeconfig(far)
    installDaemon()
    for (const name of ['ls', 'status']) deepEqual(await select(name, 'not asked'), { dataDir: daemon() }, name)
    deepEqual(await select('deploy', '2'), { context: 'test' }, 'its target has changed, so it asks')
  })

  it('a script keeps its target, and is told the flags', async () => {
    installDaemon()
    for (const addRemote of [usualKubeconfig, exportKubeconfig]) {
      addRemote(far)
      deepEqual(await select('undo'), { dataDir: daemon() })
      ok(said.join().endsWith(`Pass --data-dir ${daemon()} to keep it, or --context test for the other.`), said.join())
      deepEqual(await select('undeploy'), { context: 'test' })
      ok(said.join().endsWith(`Pass --context test to keep it, or --data-dir ${daemon()} for the other.`), said.join())
      deepEqual(await select('undo', 'not asked', { yes: true }), { yes: true, dataDir: daemon() })
    }
  })

  it('a redirected input or output is a script, and so is a command that nobody watches', async () => {
    installDaemon()
    exportKubeconfig(far)
    const verb = required(
      verbs.find(({ usage }) => usage === 'token create'),
      'the verb',
    )
    for (const stream of [process.stdin, process.stdout, undefined]) {
      const flags = await typing('1', (context) => {
        if (stream !== undefined) stream.isTTY = false
        return selectCluster({ ...context, isWatched: stream !== undefined }, verb, {}, daemon())
      })
      deepEqual(flags, { dataDir: daemon() })
    }
  })

  it('at a terminal, a command that destroys something asks, and has no default', async () => {
    installDaemon()
    exportKubeconfig(far)
    const ofApi = ['undeploy', 'user revoke', 'acme remove', 'dns remove', 'oidc remove', 'audit off']
    for (const name of [...ofApi, 'notify remove', 'dns unassign', 'undo', 'restore', 'volume revert', 'peer remove']) {
      deepEqual(await select(name, '1'), { context: 'test' }, name)
      deepEqual(await select(name, '2'), { dataDir: daemon() }, name)
      for (const answer of ['', 'yes']) await rejects(select(name, answer), clusterNotChosen.is)
    }
    deepEqual(await select('undo', 'not asked', { dryRun: true }), { dryRun: true, context: 'test' })
  })

  it('a command of the daemon that changes something asks, also if its target is the former one', async () => {
    installDaemon()
    usualKubeconfig(far)
    deepEqual(await select('token create', '2'), { context: 'test' })
  })

  it('--home selects `shoal up` at a terminal, and never the daemon', async () => {
    const flags = { home: home() }
    exportKubeconfig(far)
    installDaemon()
    deepEqual(await select('ls', 'not asked', flags), { ...flags, context: 'test' })
    await startYard()
    deepEqual(await select('ls', 'not asked', flags), { ...flags, kubeconfig: yardLayout(home()).kubeconfig })
  })

  it('a missing file in KUBECONFIG does not hide the cluster of another', async () => {
    installDaemon()
    exportKubeconfig(far)
    listed = `${join(command.directory, 'missing')}:${listed}`
    deepEqual(await select('status', 'not asked'), { context: 'test' })
  })

  it('an empty data directory is no daemon, and one that cannot be read may be one', () => {
    mkdirSync(daemon())
    deepEqual([hasOwnDaemon(daemon()), hasOwnDaemon(import.meta.filename)], [false, true])
  })

  it('a flag settles it', async () => {
    installDaemon()
    exportKubeconfig(far)
    for (const flags of [{ context: 'a' }, { kubeconfig: 'a' }, { server: 'a' }, { dataDir: 'a' }])
      for (const name of ['undo', 'undeploy']) deepEqual([await select(name, '', flags), said], [flags, []])
    for (const flags of [{ home: 'a' }, { peer: '1' }]) deepEqual([await select('undo', '', flags), said], [flags, []])
    deepEqual(await select('kubeconfig', '', { server: 'printed' }), { server: 'printed', context: 'test' })
  })

  it('a daemon that the user cannot use does not disturb the kubeconfig, and keeps its scripts', async () => {
    write(join(daemon(), 'lock'), '')
    usualKubeconfig(far)
    deepEqual([await select('deploy'), said], [{ context: 'test' }, []])
    deepEqual([await select('status', 'not asked'), said], [{ context: 'test' }, []])
    deepEqual(await select('status'), { dataDir: daemon() })
    match(said.join(), /^warning: using the cluster this machine's/)
  })

  it('command lines reach the selected cluster, and the flags of the warning work', async () => {
    await startYard()
    exportKubeconfig(far)
    const { socket } = machineLayout(home(), 4, 1)
    mkdirSync(dirname(socket), { recursive: true })
    const server = new ControlServer(socket, () => refusingAs('near'), silentLogger)
    await server.start()
    const run = async (line: string, answer?: string): Promise<string> => {
      await typing(answer, (context) => runCli(line.split(' '), context))
      return said.join('\n')
    }
    const portOf = (api: ApiFixture): RegExp => new RegExp(`^test \\(https://127.0.0.1:${api.server.port}\\)$`, 'm')
    try {
      match(await run('token list', 'not asked'), /shoal: far /)
      match(await run('token create', '1'), /shoal: far /)
      match(await run('token create', '2'), /shoal: near /)
      doesNotMatch(await run('token create', ''), /shoal: (near|far) /)
      match(await run('audit off', '2'), portOf(near))
      for (const [line, kept, other] of [
        ['token create', /shoal: near /, /shoal: far /],
        ['audit off', portOf(far), portOf(near)],
      ] as const) {
        const warned = await run(line)
        match(warned, kept)
        const [, keeping, switching] = /Pass (.*) to keep it, or (.*) for the other/.exec(warned) ?? []
        match(await run(`${line} ${keeping}`), kept)
        match(await run(`${line} ${switching}`), other)
        doesNotMatch(said.join(), /warning/)
      }
      equal(await run('deploy nginx --dry-run').then((text) => text.includes('using the cluster')), false)
    } finally {
      await server.stop()
    }
  })
})
