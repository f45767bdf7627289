// Runs the program that a kubeconfig names for its user's credentials, as kubectl does, and again when what it gave is
// about to expire.
// Source: Kubernetes documentation, "client-go credential plugins"; API reference, client.authentication.k8s.io/v1.
import { spawn } from 'node:child_process'
import { dirname, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { isTrue, objectsIn, stringIn, stringsIn } from '../objects/access.ts'
import type { Json } from '../objects/json.ts'
import { failureCode } from '../platform/failures.ts'
import { badKubeconfig } from './errors.ts'

/** The `exec` of a user. */
export interface ExecConfig {
  /** The kubeconfig that has it. */
  readonly file: string
  readonly exec: Json
  /** What the program is told of the cluster, if it asks for that. */
  readonly cluster: Json
}

/** What the program gives. PEM texts. */
export interface ExecCredential {
  readonly token: string | undefined
  readonly certificate: string | undefined
  readonly key: string | undefined
  readonly expiresMs: number
}

const apiVersions = ['client.authentication.k8s.io/v1', 'client.authentication.k8s.io/v1beta1']

/** A request that begins with a token should still have it when it arrives. */
const renewedBeforeEndMs = 10_000

function outputOf({ file, exec, cluster }: ExecConfig): Promise<string> {
  const command = stringIn(exec, 'command')
  const mode = stringIn(exec, 'interactiveMode')
  const refuse = (why: string): Error =>
    badKubeconfig.make({ file, reason: `its credential plugin ${JSON.stringify(command)} ${why}` })
  const interactive = mode !== 'Never' && process.stdin.isTTY
  if (mode === 'Always' && !interactive) throw refuse('needs a terminal')
  const spec = { interactive, cluster: isTrue(exec, 'provideClusterInfo') ? cluster : undefined }
  const env = {
    ...process.env,
    ...Object.fromEntries(
      objectsIn(exec, 'env').map((variable) => [stringIn(variable, 'name'), stringIn(variable, 'value')]),
    ),
    KUBERNETES_EXEC_INFO: JSON.stringify({ kind: 'ExecCredential', apiVersion: stringIn(exec, 'apiVersion'), spec }),
  }
  const program = command.includes('/') ? resolve(dirname(file), command) : command
  return new Promise((answer, fail) => {
    const child = spawn(program, stringsIn(exec, 'args'), {
      env,
      stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    })
    const output = text(child.stdout)
    const missing = `was not found. ${stringIn(exec, 'installHint')}`.trim()
    child.on('error', (error) =>
      fail(refuse(failureCode(error) === 'ENOENT' ? missing : `cannot be run: ${error.message}`)),
    )
    child.on('close', (status) =>
      status === 0 ? answer(output) : fail(refuse(`exited with status ${status ?? 'unknown (killed by a signal)'}`)),
    )
  })
}

async function credentialOf(config: ExecConfig): Promise<ExecCredential> {
  const refuse = (reason: string): Error => badKubeconfig.make({ file: config.file, reason })
  const apiVersion = stringIn(config.exec, 'apiVersion')
  if (!apiVersions.includes(apiVersion)) throw refuse(`exec.apiVersion must be ${apiVersions.join(' or ')}`)
  if (stringIn(config.exec, 'command') === '') throw refuse('exec.command is missing')
  const output = await outputOf(config)
  let said: Json
  try {
    said = JSON.parse(output)
  } catch (error) {
    // Not the parser's words: they quote the output, which may be a token.
    throw badKubeconfig.make({ file: config.file, reason: 'its credential plugin did not print valid JSON' }, error)
  }
  const field = (name: string): string | undefined => stringIn(said, 'status', name) || undefined
  const credential = { token: field('token'), certificate: field('clientCertificateData'), key: field('clientKeyData') }
  const isUsable =
    credential.token !== undefined || (credential.certificate !== undefined && credential.key !== undefined)
  if (stringIn(said, 'apiVersion') !== apiVersion || !isUsable)
    throw refuse(`its credential plugin did not print an ExecCredential of ${apiVersion}`)
  return { ...credential, expiresMs: Date.parse(field('expirationTimestamp') ?? '') || Infinity }
}

/**
 * What answers a credential that still holds. The program runs once at a time. It rejects with SHOAL_BAD_KUBECONFIG.
 */
export function execCredentials(config: ExecConfig): () => Promise<ExecCredential> {
  let known: ExecCredential | undefined
  let running: Promise<ExecCredential> | undefined
  return async () => {
    if (known !== undefined && known.expiresMs - Date.now() > renewedBeforeEndMs) return known
    running ??= credentialOf(config).finally(() => (running = undefined))
    return (known = await running)
  }
}
