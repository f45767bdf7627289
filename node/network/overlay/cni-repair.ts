// Removes the files of CNI that a power cut has damaged; neither libcni nor the address manager syncs what it writes.
// The runtime cannot stop a sandbox whose cached result is unreadable, so its Pod would never start again. An address
// whose reservation names no sandbox would never be released. Files of other networks are left alone.
import { readdir, readFile, rm } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import type { Logger } from '../../base/logger.ts'
import { ifMissing } from '../../platform/failures.ts'
import { parseIfIntact } from '../../platform/files/damaged.ts'
import { networkName } from './cni.ts'

/** libcni's cache. Runtimes have no setting for it. */
export const cachedResults = '/var/lib/cni/results'

/** The runtime adds the loopback network to every sandbox. */
const isResult = (name: string): boolean => name.startsWith(`${networkName}-`) || name.startsWith('cni-loopback-')
const isDamagedResult = (text: string): boolean => parseIfIntact(text) === undefined

const isReservation = (name: string): boolean => isIP(name) !== 0
const isDamagedReservation = (text: string): boolean => text === '' || text.includes('\0')

/** Call it before the kubelet starts. A failure is logged, because most Pods can start without the repair. */
export async function repairCniFiles(logger: Logger, ipamDirectory: string, results = cachedResults): Promise<void> {
  const kinds = [
    { folder: results, isOurs: isResult, isDamaged: isDamagedResult },
    { folder: join(ipamDirectory, networkName), isOurs: isReservation, isDamaged: isDamagedReservation },
  ]
  const failed = (error: unknown): void => logger.warn('the files of CNI could not be checked', { error })
  for (const { folder, isOurs, isDamaged } of kinds) {
    const repair = async (file: string): Promise<void> => {
      if (!isDamaged(await readFile(file, 'utf8'))) return
      await rm(file)
      logger.info('a damaged file of CNI was removed', { file })
    }
    const names = (await readdir(folder).catch(ifMissing([])).catch(failed)) ?? []
    await Promise.all(names.filter(isOurs).map((name) => repair(join(folder, name)).catch(failed)))
  }
}
