// Lends the node's GNU cp and tar to a container. BusyBox's drop extended attributes and fill holes, and a copy outside
// a container could be led to the node's own files by a link.
import { basename, join } from 'node:path'
import { runCommand } from '../../platform/processes.ts'
import { containerConfigFailed } from '../errors.ts'
import type { RuntimeMount } from '../runtime/types.ts'

/** Prints the programs and their libraries. A node may lack a tar that can be lent. */
const listing = `command -v cp && ldd "$(command -v cp)" || exit
if libraries=$(ldd "$(command -v tar)"); then command -v tar; echo "$libraries"; fi`

/** Read-only mounts in the folder: the programs, their libraries, and `ld.so`. Throws containerConfigFailed. */
export async function nodeCpMounts(folder: string): Promise<readonly RuntimeMount[]> {
  const { status, stdout, stderr } = await runCommand('sh', ['-c', listing])
  if (status !== 0) throw containerConfigFailed.make({ reason: `cannot list the libraries of cp: ${stderr.trim()}` })
  return [...new Set(stdout.match(/\/\S+/g))].map((hostPath) => ({
    hostPath,
    containerPath: join(folder, basename(hostPath).replace(/^ld-.*/, 'ld.so')),
    readonly: true,
    propagation: 'PROPAGATION_PRIVATE',
  }))
}
