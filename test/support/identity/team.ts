// An API server with the command beside it, for tests of how a team signs in and is audited.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runCli } from '../../../node/cli/program.ts'
import { objectIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { ApiFixture, type HttpAnswer } from '../api/api-fixture.ts'
import { type Ran, TestCommand } from '../cli/command.ts'

const json = { 'content-type': 'application/json' }

/** The headers of a request with a token. */
export const bearing = (token: string): { readonly [name: string]: string } => ({
  ...json,
  authorization: `Bearer ${token}`,
})

export class TeamBench {
  readonly api: ApiFixture
  /** Is told when a command names its cluster. */
  nameCluster: (description: string) => void = () => undefined
  /** Further variables for the commands. */
  environment: NodeJS.ProcessEnv = {}
  readonly #command = new TestCommand()
  #files = 0

  private constructor(api: ApiFixture) {
    this.api = api
  }

  static async start(...args: Parameters<typeof ApiFixture.start>): Promise<TeamBench> {
    return new TeamBench(await ApiFixture.start(...args))
  }

  /** A new file with this content. */
  file(content: string | Uint8Array | JsonObject): string {
    const path = join(this.#command.directory, `file-${this.#files++}`)
    writeFileSync(
      path,
      typeof content === 'string' || content instanceof Uint8Array ? content : JSON.stringify(content),
    )
    return path
  }

  /**
   * Runs a command line with the administrator's kubeconfig and a home of its own. `heard` gets each line for the
   * terminal at once.
   */
  async run(argv: readonly string[], heard: (line: string) => void = () => undefined): Promise<Ran> {
    const [out, err]: readonly [string[], string[]] = [[], []]
    const environment = {
      KUBECONFIG: join(this.api.directory, 'config'),
      HOME: this.#command.directory,
      ...this.environment,
    }
    const keep =
      (lines: string[]) =>
      (line: string): void => {
        lines.push(line)
        heard(line)
      }
    return {
      status: await runCli(argv, {
        ...this.#command.context,
        environment,
        nameCluster: this.nameCluster,
        out: keep(out),
        err: keep(err),
      }),
      out,
      err,
    }
  }

  /** What a command prints that must succeed. */
  async shoal(...argv: readonly string[]): Promise<string> {
    const { status, out, err } = await this.run(argv)
    if (status !== 0) throw new Error(`shoal ${argv.join(' ')} ended with ${status}: ${err.join('\n')}`)
    return out.join('\n')
  }

  /** What a command says that must fail. */
  async refusal(...argv: readonly string[]): Promise<string> {
    const { status, err } = await this.run(argv)
    if (status === 0) throw new Error(`shoal ${argv.join(' ')} has succeeded`)
    return err.join('\n')
  }

  /** A request of the administrator with a JSON body. */
  send(method: string, path: string, body: JsonObject): Promise<HttpAnswer> {
    return this.api.http(method, path, { headers: json, body: JSON.stringify(body) })
  }

  /** A request with this token alone. */
  ask(token: string, path: string, method = 'GET', body?: JsonObject): Promise<HttpAnswer> {
    return this.api.http(method, path, {
      anonymous: true,
      headers: bearing(token),
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
  }

  /** Whom the server takes the token for, or the words of its refusal. */
  async whoIs(token: string): Promise<JsonObject> {
    const { status, text } = await this.ask(token, '/apis/authentication.k8s.io/v1/selfsubjectreviews', 'POST', {})
    const answer: JsonObject = JSON.parse(text)
    return status === 201 ? objectIn(answer, 'status', 'userInfo') : { status, message: answer['message'] }
  }

  async stop(): Promise<void> {
    await this.api.stop()
    await this.#command.end()
  }
}
