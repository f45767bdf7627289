// Keeps container logs bounded: a log that has grown too large is renamed, the runtime opens a new one, and the oldest of
// the renamed ones goes. Readers that follow notice the rename.
import { readdir, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { ifMissing } from '../../platform/failures.ts'
import { logFileBytes, logFilesKept } from '../limits.ts'
import { oneByOne } from '../one-by-one.ts'
import { podUidLabel } from '../spec/configs.ts'
import type { Runtime, RuntimeContainer } from '../runtime/types.ts'

export interface RotationLimits {
  readonly fileBytes: number
  readonly filesKept: number
}

const defaults: RotationLimits = { fileBytes: logFileBytes, filesKept: logFilesKept }

/** `0.log` becomes `0.log.1`, `0.log.1` becomes `0.log.2`, and so on; the last is dropped. */
export async function shiftLogs(folder: string, name: string, filesKept: number): Promise<void> {
  await rm(join(folder, `${name}.${filesKept}`), { force: true })
  for (let i = filesKept - 1; i >= 1; i--) await rename(join(folder, `${name}.${i}`), join(folder, `${name}.${i + 1}`)).catch(ifMissing(undefined))
  await rename(join(folder, name), join(folder, `${name}.1`))
}

/** Removes a log, and what was renamed to make room for it. */
export async function removeLog(path: string): Promise<void> {
  const [folder, name] = [dirname(path), basename(path)]
  const entries = await readdir(folder).catch(ifMissing([]))
  for (const entry of entries) if (entry === name || entry.startsWith(`${name}.`)) await rm(join(folder, entry), { force: true })
}

/**
 * Looks at the logs of all running containers once. Rejects with the first failure when it has seen them all. With a
 * recent list in `listed`, the runtime is called only for logs that must be rotated.
 */
export async function rotateLogs(
  logDirectory: string,
  runtime: Runtime,
  limits: RotationLimits = defaults,
  listed?: readonly RuntimeContainer[],
): Promise<void> {
  const folders = new Map<string, string>()
  for (const entry of await readdir(logDirectory).catch(ifMissing([]))) folders.set(entry.slice(entry.lastIndexOf('_') + 1), join(logDirectory, entry))
  if (folders.size === 0) return
  await oneByOne(listed ?? (await runtime.listContainers()), async (container) => {
    const pod = folders.get(container.labels[podUidLabel] ?? '')
    if (pod === undefined || container.state !== 'running') return
    const folder = join(pod, container.name)
    const name = `${container.attempt}.log`
    const sizeBytes = await stat(join(folder, name)).then((stats) => stats.size, ifMissing(undefined))
    if (sizeBytes !== undefined && sizeBytes <= limits.fileBytes) return
    // A container that has ended since the list would get no new log.
    const current = await runtime.listContainers(container.labels[podUidLabel])
    if (!current.some(({ id, state }) => id === container.id && state === 'running')) return
    // Without a file the runtime was not told of the last rename, and writes on to the old one.
    if (sizeBytes !== undefined) await shiftLogs(folder, name, limits.filesKept)
    await runtime.reopenLog(container.id)
  })
}
