// The registry logins of one deployment. The user's own is stored in the cluster only with consent.
import { Slots } from '../../base/slots.ts'
import { loginSecretName } from '../../images/model/lookup.ts'
import { isEqual } from '../../objects/access.ts'
import { loginUnreadable } from './errors.ts'
import { type Login, readLocalLogin } from './local-logins.ts'
import { type LoginPlace, readStoredLogin, storeLogin } from './stored-logins.ts'

/** What logins use of the command. */
export interface LoginsDeps extends LoginPlace {
  readonly environment: { readonly [name: string]: string | undefined }
  /** Whether the user agrees to store this login. */
  readonly consents: (registry: string, username: string) => Promise<boolean>
  readonly ensureNamespace: () => Promise<void>
  readonly say: (line: string) => void
  readonly warn: (line: string) => void
}

/** Runs a credential helper, and asks the user, at most once for each registry. */
export class Logins {
  readonly #deps: LoginsDeps
  readonly #local = new Map<string, Promise<Login | undefined>>()
  readonly #offers = new Map<string, Promise<boolean>>()
  readonly #questions = new Slots(1)

  constructor(deps: LoginsDeps) {
    this.#deps = deps
  }

  /** The login in the cluster. */
  stored(registry: string): Promise<Login | undefined> {
    return this.#orWarn(readStoredLogin(this.#deps, registry))
  }

  /** The name of its Secret, if there is one. */
  async secretName(registry: string): Promise<string | undefined> {
    return (await this.stored(registry)) === undefined ? undefined : loginSecretName(registry)
  }

  /** The login on this machine. */
  local(registry: string): Promise<Login | undefined> {
    return this.#local.getOrInsertComputed(registry, () =>
      this.#orWarn(readLocalLogin(registry, this.#deps.environment)),
    )
  }

  /** Offers to store the login of this machine. Answers whether the cluster has it now. */
  offer(registry: string): Promise<boolean> {
    return this.#offers.getOrInsertComputed(registry, () => this.#questions.run(() => this.#offer(registry)))
  }

  async #offer(registry: string): Promise<boolean> {
    const { consents, ensureNamespace, namespace, say, warn } = this.#deps
    const login = await this.local(registry)
    if (login === undefined) return false
    if (isEqual(login, await this.stored(registry))) return true
    if (!(await consents(registry, login.username))) {
      warn(`${registry} needs a login; \`shoal deploy --with-registry-auth\` stores yours in the cluster`)
      return false
    }
    await ensureNamespace()
    await storeLogin(this.#deps, registry, login)
    say(`stored the login of ${login.username} in the Secret ${namespace}/${loginSecretName(registry)}`)
    return true
  }

  /** A broken login does not stop a deployment: the nodes may have their own. */
  async #orWarn(reading: Promise<Login | undefined>): Promise<Login | undefined> {
    try {
      return await reading
    } catch (error) {
      if (!loginUnreadable.is(error)) throw error
      this.#deps.warn(error.message)
      return undefined
    }
  }
}
