// Credentials for registries that belong to this machine and not to a Pod: the files in which `docker login` and others
// keep them. They are read for each pull, so that a new password counts at once. Which of them is for an image,
// credentials.ts decides.
// Source: Kubernetes documentation, Images, "Configuring nodes to authenticate to a private registry".
import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { Secret } from '../../objects/generated/core-v1.ts'
import { expecting } from '../../platform/failures.ts'

/** Where the files may be, the first ones first. `kubeletFolder` is the one that charts and people know. */
export const credentialFiles = (kubeletFolder: string, home = homedir()): readonly string[] => [
  join(kubeletFolder, 'config.json'),
  join(home, '.docker/config.json'),
  '/.docker/config.json',
]

/**
 * What these files say, each in the form of a Secret for pulling images; those that are not there, or not for us, say
 * nothing.
 */
export async function readNodeCredentials(files: readonly string[]): Promise<readonly Secret[]> {
  const found = await Promise.all(
    files.map((file) => readFile(file).catch(expecting(['ENOENT', 'ENOTDIR', 'EACCES', 'EISDIR'], undefined))),
  )
  return found.flatMap((bytes) =>
    bytes === undefined ? [] : [{ metadata: {}, data: { '.dockerconfigjson': bytes.toString('base64') } }],
  )
}
