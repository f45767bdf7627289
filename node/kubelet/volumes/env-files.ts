// Reads the files in a Pod's volumes from which a container takes variables. Its containers write there, and the daemon
// reads as root: so a path is first pinned without being opened, and only read if the kernel says that it is a plain
// file inside the volume.
import { type FileHandle, open, readlink, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import type { Container, FileKeySelector } from '../../objects/generated/core-v1.ts'
import { failureCode, ifMissing } from '../../platform/failures.ts'
import { containerConfigFailed } from '../errors.ts'
import { envFileBytes } from '../limits.ts'
import { textOfBytes } from '../runtime/byte-text.ts'

/** O_PATH of open(2), which Node does not name. */
const onlyPin = 0o10_000_000

const unreadable = (path: string, why: string, cause?: unknown): Error =>
  containerConfigFailed.make({ reason: `failed to read environment variable file "${path}": ${why}` }, cause)

/** Answers what `use` makes of an open file, and closes it. */
const closing = <T>(file: FileHandle, use: (file: FileHandle) => Promise<T>): Promise<T> =>
  use(file).finally(() => file.close())

async function readPinned(pinned: FileHandle, volume: string, path: string): Promise<string> {
  const handle = `/proc/self/fd/${pinned.fd}`
  if (!(await readlink(handle)).startsWith(`${await realpath(volume)}/`))
    throw unreadable(path, 'it points outside the volume')
  if (!(await pinned.stat()).isFile()) throw unreadable(path, 'it is not a regular file')
  const { buffer, bytesRead } = await closing(await open(handle, 'r'), (file) =>
    file.read(Buffer.alloc(envFileBytes + 1), { position: 0 }),
  )
  if (bytesRead > envFileBytes) throw unreadable(path, `it has more than ${envFileBytes} bytes`)
  return textOfBytes(buffer.subarray(0, bytesRead))
}

async function readInside(volume: string, path: string): Promise<string | undefined> {
  const pinned = await open(join(volume, path), onlyPin).catch(ifMissing(undefined))
  return pinned === undefined ? undefined : closing(pinned, () => readPinned(pinned, volume, path))
}

/**
 * The text of the file that each `fileKeyRef` names; undefined for one that is missing. `paths` says where the volumes
 * lie. Throws containerConfigFailed.
 */
export async function readEnvFiles(
  container: Container,
  paths: ReadonlyMap<string, string>,
): Promise<(selector: FileKeySelector) => string | undefined> {
  const nameOf = ({ volumeName, path }: FileKeySelector): string => join(volumeName, path)
  const texts = new Map<string, string | undefined>()
  for (const selector of (container.env ?? []).flatMap(({ valueFrom }) => valueFrom?.fileKeyRef ?? [])) {
    if (texts.has(nameOf(selector))) continue
    const volume = paths.get(selector.volumeName)
    if (volume === undefined) throw unreadable(selector.path, `the Pod has no volume "${selector.volumeName}"`)
    texts.set(
      nameOf(selector),
      await readInside(volume, selector.path).catch((error: unknown) => {
        const code = containerConfigFailed.is(error) ? undefined : failureCode(error)
        throw code === undefined ? error : unreadable(selector.path, code, error)
      }),
    )
  }
  return (selector) => texts.get(nameOf(selector))
}
