// The users of one API server, each with a kubeconfig. Every command line names its cluster, so none can find that of
// the machine that runs the tests.
import { equal } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CliContext } from '../../../../node/cli/verb.ts'
import type { ApiFixture } from '../../../support/api/api-fixture.ts'
import { type Ran, TestCommand } from '../../../support/cli/command.ts'
import { commandNamed } from '../definitions.ts'
import type { Role, Terminal } from '../guard.ts'

const apiGroup = 'rbac.authorization.k8s.io'
const bindings = `/apis/${apiGroup}/v1/clusterrolebindings`

/** It finds no builder or credential helper of the machine. */
class BareCommand extends TestCommand {
  /** What a row needs to be different. */
  changes: Partial<CliContext> = {}

  override get context(): TestCommand['context'] {
    return { ...super.context, environment: { HOME: this.directory, PATH: this.directory }, ...this.changes }
  }
}

/** Call `command.end` in the end. */
export class Users implements Terminal {
  readonly command = new BareCommand()
  /** The working directory of commands. */
  folder = this.command.directory
  /** Replace arguments that are not known in advance. */
  readonly variables = new Map<string, string>()
  /** The only folder in which commands find programs, if it is set. */
  programs: string | undefined
  readonly #api: ApiFixture

  private constructor(api: ApiFixture) {
    this.#api = api
  }

  static async of(api: ApiFixture): Promise<Users> {
    const users = new Users(api)
    writeFileSync(users.#kubeconfigOf('owner'), api.kubeconfig(api.admin))
    for (const role of ['stranger', 'viewer', 'administrator'] as const)
      writeFileSync(users.#kubeconfigOf(role), api.kubeconfig(await api.user(role, [])))
    const body = { metadata: { name: 'all-paths' }, rules: [{ verbs: ['*'], nonResourceURLs: ['*'] }] }
    await api.transport().send({ method: 'POST', path: `/apis/${apiGroup}/v1/clusterroles`, body })
    // Without controllers, nothing copies these rules into the role `view`.
    await users.#grant('viewer', 'system:aggregate-to-view')
    await users.#grant('viewer', 'all-paths')
    await users.#grant('administrator', 'cluster-admin')
    return users
  }

  async run(command: string, args: readonly string[], role: Role = 'owner'): Promise<Ran> {
    const target = role === 'root' ? ['--data-dir', this.command.directory] : ['--kubeconfig', this.#kubeconfigOf(role)]
    const isOffline = !commandNamed(command).flags.some((flag) => flag === '--kubeconfig' || flag === '--data-dir')
    const expanded = args.map((arg) => this.variables.get(arg) ?? arg)
    const [before, path = ''] = [process.cwd(), process.env['PATH']]
    process.chdir(this.folder)
    process.env['PATH'] = this.programs ?? path
    try {
      return await this.command.run(...command.split(' '), ...(isOffline ? [] : target), ...expanded)
    } finally {
      process.chdir(before)
      process.env['PATH'] = path
    }
  }

  /** The output of a command of the owner that must succeed. */
  async shoal(command: string, ...args: readonly string[]): Promise<string> {
    const { status, out, err } = await this.run(command, args)
    equal(status, 0, err.join('\n'))
    return out.join('\n')
  }

  /** A command in this process cannot be sent a signal, so its next request is refused. */
  async interrupt(running: Promise<Ran>): Promise<void> {
    await this.#api.transport().send({ method: 'DELETE', path: `${bindings}/administrator-cluster-admin` })
    await running
    await this.#grant('administrator', 'cluster-admin')
  }

  #kubeconfigOf(role: Role): string {
    return join(this.command.directory, `${role}.kubeconfig`)
  }

  async #grant(user: Role, name: string): Promise<void> {
    const body = {
      metadata: { name: `${user}-${name}` },
      roleRef: { apiGroup, kind: 'ClusterRole', name },
      subjects: [{ apiGroup, kind: 'User', name: user }],
    }
    await this.#api.transport().send({ method: 'POST', path: bindings, body })
  }
}
