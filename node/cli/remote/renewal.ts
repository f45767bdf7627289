// Renews the admin certificate in a kubeconfig file while commands use it. Only the certificate, its key and the CA are
// replaced, so the rest of the file keeps its form. The command goes on with the old certificate whatever happens here.
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { accessSync, constants, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { timestamp } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { controlRoutes } from '../../control/routes.ts'
import { adminLifeDays, adminRenewAfterDays, adminWarnDays } from '../../identity/limits.ts'
import { adminUser, mastersGroup } from '../../identity/users.ts'
import { writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { type KubeconfigAccess, parseKubeconfig } from '../kubeconfig.ts'
import type { CliContext } from '../verb.ts'
import { remoteRequest } from './request.ts'

const timeoutMs = 5_000

const base64 = (pem = ''): string => Buffer.from(pem).toString('base64')

/** When an admin certificate expires; undefined for any other credential. */
function adminExpiryMs({ certificate = '' }: KubeconfigAccess): number | undefined {
  try {
    const { subject, validToDate } = new X509Certificate(certificate)
    return subject === `CN=${adminUser}\nO=${mastersGroup}` ? validToDate.getTime() : undefined
  } catch {
    // The connection reports a damaged certificate.
    return undefined
  }
}

/** Whether the file embeds the credential. One of another user is left alone, since replacing it changes its owner. */
function isRenewable(file: string, { certificate, key }: KubeconfigAccess): boolean {
  const stats = statSync(file)
  const isWritable = (stats.mode & constants.S_IWUSR) !== 0
  if (!stats.isFile() || stats.uid !== process.getuid?.() || !isWritable) return false
  const content = readFileSync(file)
  return content.includes(base64(certificate)) && content.includes(base64(key))
}

/** Answers the file that has the new certificate. */
async function renew(files: readonly string[], access: KubeconfigAccess): Promise<string> {
  const link = files.find((one) => isRenewable(one, access))
  if (link === undefined) throw new RangeError('it is not embedded in a writable file of yours')
  const file = realpathSync(link)
  accessSync(dirname(file), constants.W_OK)
  const answer = await remoteRequest(access, controlRoutes.kubeconfig.request({ query: { renew: true }, timeoutMs }))
  const renewed = await parseKubeconfig(answer, `of ${access.server}`)
  const isPair = new X509Certificate(renewed.certificate ?? '').checkPrivateKey(createPrivateKey(renewed.key ?? ''))
  if (!isPair || renewed.ca === '') throw new RangeError('the node sent an unusable kubeconfig')
  // Read again: another command may have changed the file meanwhile.
  let text = readFileSync(file, 'utf8')
  for (const part of ['certificate', 'key', 'ca'] as const) {
    const old = base64(access[part])
    text = text.replaceAll(/[\w+/=]+/g, (word) => (word === old ? base64(renewed[part]) : word))
  }
  writeFileAtomicSync(file, text, { mode: statSync(file).mode, flush: true, temporary: `${file}.${process.pid}` })
  return file
}

/** `access` was read from `files`. A failure is reported once the end is near; until then the next command retries. */
export async function renewIfDue(
  { err }: CliContext,
  files: readonly string[],
  access: KubeconfigAccess,
): Promise<void> {
  const expiresMs = adminExpiryMs(access)
  if (expiresMs === undefined) return
  const daysLeft = (expiresMs - Date.now()) / 86_400_000
  if (daysLeft > adminLifeDays - adminRenewAfterDays) return
  try {
    err(`The admin certificate in ${await renew(files, access)} is renewed for a year.`)
  } catch (error) {
    const end = timestamp(expiresMs)
    if (daysLeft < 0) err(`Your admin certificate expired at ${end}. Get a new one with \`shoal add HOST\`.`)
    else if (daysLeft < adminWarnDays) {
      err(`Your admin certificate expires at ${end}, and was not renewed: ${messageOf(error)}`)
      err('Get a new one with `shoal kubeconfig`.')
    }
  }
}
