// Runs the command in this process against a DeployBench, as a script in some folder would.
import { equal } from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { runCli } from '../../../node/cli/program.ts'
import { TestCommand } from '../cli/command.ts'
import { DeployBench } from './deploy-bench.ts'

/** What a command has printed. */
export interface Printed {
  readonly status: number
  readonly out: string
  readonly err: string
}

/** Create it within `describe`: it registers the hooks that start the bench and give each test a project. */
export class Typing {
  bench!: DeployBench
  readonly #command = new TestCommand()

  constructor() {
    const { isTTY } = process.stdin
    before(async () => {
      process.stdin.isTTY = false
      this.bench = await DeployBench.start()
    })
    beforeEach(() => this.bench.next())
    after(async () => {
      process.stdin.isTTY = isTTY
      await Promise.all([this.bench.stop(), this.#command.end()])
    })
  }

  /** Writes the project's compose file. */
  compose(services: object, volumes: object = { data: {} }): void {
    this.bench.write('compose.yaml', JSON.stringify({ services, volumes }))
  }

  /** Runs a command line, split at spaces, with no builder on the path. */
  async run(line: string, folder = this.bench.folder): Promise<Printed> {
    const [out, err]: [string[], string[]] = [[], []]
    const context = {
      ...this.#command.context,
      environment: { KUBECONFIG: join(this.bench.api.directory, 'config'), PATH: this.#command.directory },
      out: (text: string) => void out.push(text),
      err: (text: string) => void err.push(text),
    }
    const before = process.cwd()
    mkdirSync(folder, { recursive: true })
    process.chdir(folder)
    const status = await runCli(line.split(' '), context).finally(() => process.chdir(before))
    return { status, out: out.join('\n'), err: err.join('\n') }
  }

  /** The same for a command that must succeed. */
  async ok(line: string, folder?: string): Promise<Printed> {
    const printed = await this.run(line, folder)
    equal(printed.status, 0, printed.err)
    return printed
  }

  /** The standard error of a command that must fail. */
  async fails(line: string, folder?: string): Promise<string> {
    const { status, err } = await this.run(line, folder)
    equal([1, 2].includes(status), true, `status ${status}: ${err}`)
    return err
  }

  /** The images of the Pods that a service has started, in their order. */
  started(service: string): readonly string[] {
    const prefix = `+${service}:`
    return this.bench.happened.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length))
  }
}
