// The commands that delete files of the machine on which they run.
import { existsSync } from 'node:fs'
import { files, type MachineBench } from '../benches/machine.ts'
import type { Guard, Probe } from '../guard.ts'

const isGone =
  (path: string): Probe =>
  () =>
    !existsSync(path)

function localCluster(machine: MachineBench): Probe {
  machine.write(files.localCluster, '{}')
  return isGone(files.localCluster)
}

/** Each attempt gets a new installation. */
export const machineGuards: readonly Guard<MachineBench>[] = [
  { command: 'uninstall', needs: ['--yes'], effect: 'stops the node', arrange: () => isGone(files.edge) },
  { command: 'uninstall', needs: ['--yes'], effect: 'removes the program', arrange: () => isGone(files.program) },
  {
    command: 'uninstall',
    needs: ['--purge', '--yes'],
    effect: "deletes the only node's volumes",
    arrange: () => isGone(files.volume),
  },
  {
    command: 'uninstall',
    args: '--force',
    needs: ['--purge', '--yes'],
    effect: 'deletes the options',
    arrange: () => isGone(files.options),
  },
  {
    command: 'uninstall',
    needs: ['--force', '--yes'],
    effect: 'removes a node that has not left its cluster',
    arrange: (machine) => {
      machine.status.peers.push({ role: 'voter' })
      return () => !existsSync(files.program) && !machine.hasLeft
    },
  },
  { command: 'uninstall', needs: ['--purge', '--yes'], effect: 'deletes the local cluster', arrange: localCluster },
  { command: 'down', needs: ['--purge'], effect: 'deletes the local cluster', arrange: localCluster },
]
