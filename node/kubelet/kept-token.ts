// The copy on disk of a Pod's service account token. With it the Pod starts after a reboot while no machine that
// signs tokens can be reached. Only root can read it, and it goes with the Pod's volumes when the Pod has ended.
import { createHash } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { expecting, ifMissing } from '../platform/failures.ts'
import { writeFileAtomic } from '../platform/files/atomic-write.ts'

/** The file for the token at this path of this volume. */
export function keptTokenFile(podDirectory: string, volume: string, path: string): string {
  const id = createHash('sha256').update(`${volume}/${path}`).digest('hex')
  return join(podDirectory, 'volumes', 'shoal.dev~tokens', `token-v1-${id}`)
}

/** Undefined if there is none, or a power cut has left the file empty or filled with zeros. */
export async function readKeptToken(file: string): Promise<string | undefined> {
  const token = await readFile(file, 'utf8').catch(ifMissing(''))
  return token === '' || token.includes('\0') ? undefined : token
}

/** No Pod's start waits for an fsync of it, or fails for a full disk: the volume's next refresh tries again. */
export async function keepToken(file: string, token: string): Promise<void> {
  if ((await readKeptToken(file)) === token) return
  await replace(file, token).catch(expecting(['ENOSPC', 'EDQUOT', 'EROFS'], undefined))
}

async function replace(file: string, token: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true })
  await writeFileAtomic(file, token, { mode: 0o600 })
}
