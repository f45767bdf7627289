// What is new for the whole cluster waits until all its peers know it: one that does not would let in whom the others
// refuse, or record nothing.
import { type Release, speaks } from '../../base/releases.ts'
import { forbiddenPath } from '../status.ts'

/** Throws 403, naming `what` is wanted, while a peer of an earlier release belongs to the cluster. */
export function requireNewRelease(cluster: { release(): Release }, what: string): void {
  if (!speaks({ release: cluster.release() }, '1.36'))
    throw forbiddenPath(`${what} must wait until all machines run this release (\`shoal upgrade\`)`)
}
