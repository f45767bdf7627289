// The flags that select a cluster or a project, for every command that has them. No cluster answers, so each command
// fails at its first request, and its error says where that went.
import { doesNotMatch, match } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { yardLayout } from '../../../../node/cli/machines/layout.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { commands, type Definition } from '../definitions.ts'

const ofCluster = ['--kubeconfig', '--context', '--server', '--data-dir', '--home', '--peer']
const ofProject = ['--project-name', '--file', '--env-file']

/** With these, the flag has another meaning, or the command would start something. They are in other tables. */
const elsewhere = [
  ...['add --context', 'kubeconfig --server', 'dashboard --server', 'logs --peer'],
  ...['up', 'demo', 'bench', 'down', 'machine', 'where'].map((name) => `${name} --home`),
]

/** The flags of this command that are tried here. */
export const targetFlagsOf = ({ name, flags }: Definition): readonly string[] =>
  flags.filter((flag) => [...ofCluster, ...ofProject].includes(flag) && !elsewhere.includes(`${name} ${flag}`))

/** What a command needs to get as far as its first request, if `a/b` for each argument is not enough. */
const samples: { readonly [command: string]: string } = {
  logs: 'web',
  exec: '--no-interactive web env',
  run: '--no-interactive web',
  scale: 'web=1',
  cp: 'web:/a b',
  'port-forward': 'web 80',
  undeploy: '--yes',
  'notify add': 'https://pager.test',
  'notify silence': '1h',
  restore: 'file --passphrase-file file',
  'volume restore': 'a/b file --yes',
  'volume purge': '--all',
  'image load': 'file',
  overlay: 'vxlan',
  dashboard: '--no-open',
}

function write(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  return path
}

/** Two local clusters that seem to run, so that no command falls back to the daemon of the machine that tests. */
class Targets {
  readonly command = new TestCommand()
  /** Each flag as it is typed, and what the error of a command has if it goes by that flag. */
  readonly flags = new Map<string, { readonly words: readonly string[]; readonly sign: RegExp }>()
  #yard: ChildProcess | undefined

  async start(api: ApiFixture): Promise<void> {
    const { directory, context } = this.command
    const other = join(directory, 'other-home')
    const yard = spawn(process.execPath, ['-e', 'console.log("up"); process.stdin.resume()', context.home, other])
    this.#yard = yard
    await once(yard.stdout, 'data')
    const [usual, ofHome, ofFile, ofContext, ofServer] = await Promise.all([1, 2, 3, 4, 5].map(() => reservePort()))
    const working = write(join(directory, 'working'), api.kubeconfig(api.admin))
    const kubeconfig = (path: string, port = 0): string =>
      write(path, readFileSync(working, 'utf8').replace(`:${api.server.port}`, `:${port}`))
    for (const home of [context.home, other]) {
      write(yardLayout(home).config, JSON.stringify({ home, subnet: 4, peers: 2 }))
      write(yardLayout(home).pidFile, String(yard.pid))
      kubeconfig(yardLayout(home).kubeconfig, home === other ? ofHome : usual)
    }
    kubeconfig(join(directory, '.kube/config'), ofContext)
    write(join(directory, 'file'), 'some words in a file')
    const services = { web: { image: 'one' } }
    write(join(directory, 'compose.yaml'), JSON.stringify({ name: '${NAME:-usual}', services }))
    write(join(directory, 'other.yaml'), JSON.stringify({ name: 'by-file', services }))
    write(join(directory, 'other.env'), 'NAME=by-variable')
    const add = (flag: string, value: string, sign: string): void =>
      void this.flags.set(flag, { words: [flag, value], sign: new RegExp(sign) })
    add('--kubeconfig', kubeconfig(join(directory, 'named'), ofFile), `:${ofFile}\\b`)
    add('--context', 'test', `:${ofContext}\\b`)
    add('--server', `https://127.0.0.1:${ofServer}`, `:${ofServer}\\b`)
    add('--data-dir', join(directory, 'other-data'), 'other-data')
    add('--home', other, `other-home|:${ofHome}\\b`)
    add('--peer', '2', '/m2/')
    add('--project-name', 'by-name', 'by-name')
    add('--file', 'other.yaml', 'by-file')
    add('--env-file', 'other.env', 'by-variable')
  }

  /** Returns all that the command prints. */
  async run({ name, arguments: needed }: Definition, flags: readonly string[]): Promise<string> {
    const args = samples[name]?.split(' ') ?? needed.map(() => 'a/b')
    const before = process.cwd()
    process.chdir(this.command.directory)
    const running = this.command.run(...name.split(' '), ...flags, ...args)
    const { out, err } = await running.finally(() => process.chdir(before))
    return [...out, ...err].join('\n')
  }

  stop(): Promise<void> {
    this.#yard?.kill('SIGKILL')
    return this.command.end()
  }
}

/** Declares one test for each command that has such flags. */
export function describeTargets(): void {
  describe('flags/targets.ts', () => {
    let api: ApiFixture
    let targets: Targets
    before(async () => {
      api = await ApiFixture.start()
      targets = new Targets()
      await targets.start(api)
    })
    after(() => Promise.all([targets.stop(), api.stop()]))

    async function assertFollows(command: Definition, tried: readonly string[], base: string[]): Promise<void> {
      const flags = [...targets.flags].filter(([flag]) => tried.includes(flag) && targetFlagsOf(command).includes(flag))
      const without = flags.length === 0 ? '' : await targets.run(command, base)
      for (const [flag, { words, sign }] of flags) {
        doesNotMatch(without, sign)
        const printed = await targets.run(command, [...base, ...words])
        match(printed, sign, `${flag} was ignored: ${printed}`)
        doesNotMatch(printed, /SHOAL_BAD_ARGUMENT/)
      }
    }

    for (const command of commands.filter((one) => targetFlagsOf(one).length > 0)) {
      it(`${command.name} goes where its flags say`, async () => {
        await assertFollows(command, ofCluster, [])
        // This cluster answers, and has none of the projects.
        await assertFollows(command, ofProject, command.name === 'deploy' ? ['--dry-run'] : ['--kubeconfig', 'working'])
      })
    }
  })
}
