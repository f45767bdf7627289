// Whether two folders hold the same, as tar sees them: names, content, owners, modes, times, attributes and which names
// are one file.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'

const exactly = [
  '--sort=name',
  '--format=pax',
  '--numeric-owner',
  '--xattrs',
  '--xattrs-include=*',
  '--pax-option=exthdr.name=%f,delete=atime,delete=ctime',
]

/** The same for folders that hold the same. */
export function digestOf(folder: string): string {
  const archive = execFileSync('tar', ['-C', folder, ...exactly, '-c', '.'], { maxBuffer: Infinity })
  return createHash('sha256').update(archive).digest('hex')
}
