// Measures and packs a data folder of the computer that runs the command. The system's tar packs it, because the
// package `tar` knows neither sparse files nor names that are not UTF-8.
import { constants } from 'node:fs'
import { access, lstat, readdir, stat } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import type { Readable } from 'node:stream'
import type { FolderMeasure } from '../../objects/docker/survey.ts'
import { failureCode } from '../../platform/failures.ts'
import { outputOf } from '../../platform/piped-programs.ts'
import { runCommand } from '../../platform/processes.ts'
import { attributeOptions } from '../convert/storage/copy-scripts.ts'
import { dataUnreadable } from './errors.ts'
import type { DataSource } from './types.ts'

/** The unit of `Stats.blocks`. */
const blockBytes = 512
/** So many entries are looked at side by side. */
const entriesAtOnce = 64
const slash = Buffer.from('/')

/** Throws SHOAL_DATA_UNREADABLE with the first entry that this user cannot read. */
export async function measureLocal({ path: root, title }: DataSource): Promise<FolderMeasure> {
  const waiting: Buffer[] = []
  /** The files with several names that have been counted. */
  const linked = new Set<string>()
  let bytes = 0
  let changedMs = 0
  async function visit(path: Buffer, look: typeof lstat | typeof stat): Promise<void> {
    try {
      const stats = await look(path, { bigint: true })
      const inode = `${stats.dev} ${stats.ino}`
      if (!linked.has(inode)) bytes += Number(stats.blocks) * blockBytes
      if (stats.isFile() && stats.nlink > 1) linked.add(inode)
      changedMs = Math.max(changedMs, Number(stats.ctimeMs))
      if (stats.isFile()) await access(path, constants.R_OK)
      if (!stats.isDirectory()) return
      for (const name of await readdir(path, 'buffer')) waiting.push(Buffer.concat([path, slash, name]))
    } catch (error) {
      const code = failureCode(error)
      if (code === undefined) throw error
      const reason = code === 'EACCES' ? 'permission denied' : code
      throw dataUnreadable.make({ source: title, reason: `${path.toString()}: ${reason}` }, error)
    }
  }
  await visit(Buffer.from(root), stat)
  while (waiting.length > 0) await Promise.all(waiting.splice(-entriesAtOnce).map((path) => visit(path, lstat)))
  return { bytes, changedMs }
}

/** BusyBox's tar would misread sparse files, so it gets an older format. */
async function formatOptions(isForGnuTar: boolean): Promise<readonly string[]> {
  const { stdout } = await runCommand('tar', ['--version'])
  if (stdout.includes('GNU tar'))
    return isForGnuTar ? ['--format=pax', '--sparse', ...attributeOptions] : ['--format=gnu']
  return stdout.includes('bsdtar') ? ['--no-xattrs', `--format=${isForGnuTar ? 'pax' : 'gnutar'}`] : []
}

/** A tar archive. The stream fails if a file cannot be read, or changes while it is read. */
export async function packLocal({ path, isFile }: DataSource, isForGnuTar: boolean): Promise<Readable> {
  const content = isFile === true ? ['-h', '-C', dirname(path), `./${basename(path)}`] : ['-C', path, '.']
  // The user's own options could leave files out, and macOS would add a ._ file beside each.
  const variables = ['TAR_OPTIONS=', 'COPYFILE_DISABLE=1']
  const options = ['-c', '-f', '-', '--numeric-owner', ...(await formatOptions(isForGnuTar))]
  return outputOf('sh', ['-c', `${variables.join(' ')} exec tar "$@"`, 'tar', ...options, ...content])
}
