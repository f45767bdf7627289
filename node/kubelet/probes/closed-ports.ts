// Remembers the guessed ports that a container on this node did not open in time, so that its successors
// need not wait again. Each is an empty file, named after the namespace, the container and the port.
import { existsSync } from 'node:fs'
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Container, Pod } from '../../objects/generated/core-v1.ts'

/** Beyond this number all are forgotten, and each container waits once more. */
const maxClosedPorts = 1_000

/** The ports of the readiness probes of one Pod's containers. */
export interface ClosedPorts {
  /** Whether the last container of this name kept its port closed. */
  has(container: Container): boolean
  set(container: Container, isClosed: boolean): Promise<void>
}

/** Those of a Pod, in the node's data directory. */
export function closedPortsOf({ metadata }: Pod, dataDirectory: string): ClosedPorts {
  const folder = join(dataDirectory, 'closed-ports')
  const fileOf = ({ name, readinessProbe }: Container): string =>
    join(folder, `${metadata.namespace}_${name}_${readinessProbe?.tcpSocket?.port}`)
  return {
    has: (container) => existsSync(fileOf(container)),
    set: async (container, isClosed) => {
      if (!isClosed) return rm(fileOf(container), { force: true })
      await mkdir(folder, { recursive: true })
      const names = await readdir(folder)
      if (names.length >= maxClosedPorts) for (const name of names) await rm(join(folder, name), { force: true })
      await writeFile(fileOf(container), '')
    },
  }
}
