// Lends the node's GNU cp to a container. BusyBox's drops extended attributes and fills holes, and a copy outside a
// container could be led to the node's own files by a link.
import { basename, join } from 'node:path'
import { runCommand } from '../../platform/processes.ts'
import { containerConfigFailed } from '../errors.ts'
import type { RuntimeMount } from '../runtime/types.ts'

/** Read-only mounts in the folder: `cp`, its libraries, and their loader as `ld.so`. Throws containerConfigFailed. */
export async function nodeCpMounts(folder: string): Promise<readonly RuntimeMount[]> {
  const { status, stdout, stderr } = await runCommand('sh', ['-c', 'command -v cp && ldd "$(command -v cp)"'])
  if (status !== 0) throw containerConfigFailed.make({ reason: `cannot list the libraries of cp: ${stderr.trim()}` })
  return (stdout.match(/\/\S+/g) ?? []).map((hostPath) => ({
    hostPath,
    containerPath: join(folder, basename(hostPath).replace(/^ld-.*/, 'ld.so')),
    readonly: true,
    propagation: 'PROPAGATION_PRIVATE',
  }))
}
