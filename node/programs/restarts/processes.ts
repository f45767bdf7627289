// Finds the processes of this node's long-running programs. Only those are found that something starts again: a
// runtime that belongs to somebody else, or a daemon that was started by hand, is never ended.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { pidFileBeside } from '../../containerd/folders.ts'
import {
  isProgramReplaced,
  processName,
  replacedLibraries,
  sharesNetwork,
} from '../../platform/kernel/replaced-files.ts'
import { commandLine } from '../../platform/process-table.ts'
import { deviceName, userspaceSocket } from '../../tunnel/types.ts'
import { isInstalledHere } from '../../upgrade/station.ts'
import { type LongRunning, longRunning, type Outdated } from './types.ts'

const isWireGuard = (pid: number): boolean =>
  processName(pid).startsWith('wireguard') && commandLine(pid).includes(deviceName) && sharesNetwork(pid)

/** See the head of this file. */
export class Processes {
  readonly #pidFile: string
  #wireGuard: number | undefined

  constructor(criEndpoint: string) {
    this.#pidFile = pidFileBeside(criEndpoint.replace(/^unix:\/\//, ''))
  }

  /** Undefined if it does not run, or is not Shoal's to restart. */
  #pidOf(program: LongRunning): number | undefined {
    switch (program) {
      case 'containerd': {
        const pid = existsSync(this.#pidFile) ? Number(readFileSync(this.#pidFile, 'utf8')) : 0
        return processName(pid) === 'containerd' ? pid : undefined
      }
      case 'wireguard-go':
        if (!existsSync(userspaceSocket)) return undefined
        if (this.#wireGuard === undefined || !isWireGuard(this.#wireGuard))
          this.#wireGuard = readdirSync('/proc').map(Number).filter(Number.isInteger).find(isWireGuard)
        return this.#wireGuard
      case 'shoal':
        return isInstalledHere() || existsSync(this.#pidFile) ? process.pid : undefined
    }
  }

  /** The runtime comes first. */
  outdated(): readonly Outdated[] {
    return longRunning.flatMap((program) => {
      const pid = this.#pidOf(program)
      if (pid === undefined) return []
      // Whatever replaces the daemon's own files also restarts it.
      const isItself = program !== 'shoal' && isProgramReplaced(pid)
      return isItself || replacedLibraries(pid).length > 0 ? [{ program, pid, isItself }] : []
    })
  }
}
