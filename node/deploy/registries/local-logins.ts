// Reads the login that `docker login`, `podman login` or `buildah login` has saved on this machine for a registry.
// Sources: Docker's documentation of `docker login`, "Credential helper protocol"; containers-auth.json(5).
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import { savedText } from '../../base/saved-text.ts'
import { objectIn, stringIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { expecting } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { loginUnreadable } from './errors.ts'
import { helperTimeoutMs } from './limits.ts'

type Environment = { readonly [name: string]: string | undefined }

/** A user of a registry. */
export type Login = { readonly username: string; readonly password: string }

/** The key under which Docker saves the login for Docker Hub. */
const dockerHubKey = 'https://index.docker.io/v1/'
/** With this user name, Azure's registries take an identity token as the password. */
const azureTokenUser = '00000000-0000-0000-0000-000000000000'

function filesOf(environment: Environment): readonly string[] {
  const below = (variable: string, path = ''): string | undefined => {
    const folder = environment[variable] ?? ''
    return folder === '' ? undefined : join(folder, path)
  }
  return [
    below('REGISTRY_AUTH_FILE'),
    below('DOCKER_CONFIG', 'config.json') ?? below('HOME', '.docker/config.json'),
    below('XDG_RUNTIME_DIR', 'containers/auth.json'),
    below('XDG_CONFIG_HOME', 'containers/auth.json') ?? below('HOME', '.config/containers/auth.json'),
  ].filter((file) => file !== undefined)
}

/** The key for exactly this host. Keys may be URLs or have a path; the plain name is preferred. */
function keyOf(config: Json, section: string, registry: string): string | undefined {
  const hostOf = (key: string): string =>
    key.replaceAll(/^https?:\/\/|\/.*$/g, '').replace(/^(index|registry-1)\.docker\.io$/, 'docker.io')
  const keys = Object.keys(objectIn(config, section)).filter(
    (key) => hostOf(key).toLowerCase() === registry.toLowerCase(),
  )
  return keys.toSorted((a, b) => a.length - b.length)[0]
}

/** Parses a text with passwords. The parser's own message would quote it. Throws loginUnreadable. */
export function parseLogins(text: string, source: string, registry: string): Json {
  try {
    const value: Json = JSON.parse(text.trim() || '{}')
    return value
  } catch {
    throw loginUnreadable.make({ registry, reason: `${source} is not valid JSON` })
  }
}

function tokenLogin(token: string, registry: string): Login {
  if (registry.endsWith('.azurecr.io')) return { username: azureTokenUser, password: token }
  throw loginUnreadable.make({ registry, reason: 'it is an identity token, which nodes cannot use' })
}

/** The login under `auths` in a Docker configuration. Throws loginUnreadable. */
export function loginIn(config: Json, registry: string): Login | undefined {
  const entry = objectIn(config, 'auths', keyOf(config, 'auths', registry) ?? registry)
  const token = stringIn(entry, 'identitytoken')
  if (token !== '') return tokenLogin(token, registry)
  const pair = /^([^:]+):(.*)$/s.exec(Buffer.from(stringIn(entry, 'auth'), 'base64').toString())
  const [, username = stringIn(entry, 'username'), password = stringIn(entry, 'password')] = pair ?? []
  return username === '' ? undefined : { username, password }
}

async function askHelper(config: Json, registry: string, env: Environment): Promise<Login | undefined> {
  const helperKey = keyOf(config, 'credHelpers', registry)
  const helper = helperKey === undefined ? stringIn(config, 'credsStore') : stringIn(config, 'credHelpers', helperKey)
  if (helper === '') return undefined
  const program = `docker-credential-${helper}`
  const input = keyOf(config, 'auths', registry) ?? (registry === 'docker.io' ? dockerHubKey : registry)
  const { status, stdout, stderr } = await runCommand(program, ['get'], { input, env, timeoutMs: helperTimeoutMs })
  if (status !== 0) {
    if (stdout.includes('credentials not found')) return undefined
    throw loginUnreadable.make({ registry, reason: `${program} failed: ${stderr.trim() || stdout.trim()}` })
  }
  const answer = parseLogins(stdout, `the output of ${program}`, registry)
  const username = stringIn(answer, 'Username')
  const password = stringIn(answer, 'Secret')
  if (password === '') return undefined
  return username === '<token>' ? tokenLogin(password, registry) : { username, password }
}

async function loginByFile(file: string, registry: string, environment: Environment): Promise<Login | undefined> {
  const bytes = await readFile(file)
    .catch(expecting(['ENOENT', 'ENOTDIR'], undefined))
    .catch((error: unknown) => {
      throw loginUnreadable.make({ registry, reason: messageOf(error) }, error)
    })
  if (bytes === undefined) return undefined
  const config = parseLogins(savedText(bytes), file, registry)
  return (await askHelper(config, registry, environment)) ?? loginIn(config, registry)
}

/** The user's login for a registry, if there is one. Throws loginUnreadable if a file fails and no other has one. */
export async function readLocalLogin(registry: string, environment: Environment): Promise<Login | undefined> {
  const failures: unknown[] = []
  for (const file of filesOf(environment)) {
    const login = await loginByFile(file, registry, environment).catch((error: unknown) => void failures.push(error))
    if (login !== undefined) return login
  }
  if (failures.length > 0) throw failures[0]
  return undefined
}
