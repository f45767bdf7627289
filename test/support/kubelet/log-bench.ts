// The log folders and the archive of one node, with Pods whose logs a test writes as the runtime would.
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import type { Client } from '../../../node/client/client.ts'
import { LogKeeper, type LogKeeperOptions } from '../../../node/kubelet/logs/keeper.ts'
import { podLogFolder } from '../../../node/kubelet/spec/configs.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { logTime } from '../../../node/objects/logs/lines.ts'
import { ManualClock } from '../manual-clock.ts'
import { FakeRuntime } from './fake-runtime.ts'
import { makePod } from './pod-fixtures.ts'

/** The time of a line, by its second in the test. */
export const timeAt = (second: number): string => logTime(Date.UTC(2020, 0, 1, 0, 0, second))

/** A line as the runtime writes it. */
export const lineAt = (second: number, text: string, tags = 'stdout F'): string => `${timeAt(second)} ${tags} ${text}\n`

/** Call `remove` in the end. */
export class LogBench {
  readonly clock = new ManualClock()
  readonly runtime = new FakeRuntime(this.clock)
  readonly workers = new Map<string, { readonly pod: Pod }>()
  readonly disk = { diskBytes: 100, diskAvailableBytes: 50, isShort: false }
  readonly folder = mkdtempSync(join(tmpdir(), 'shoal-log-archive-'))
  keeper: LogKeeper
  readonly #client: Client

  constructor(client: Client) {
    this.#client = client
    this.keeper = this.restart()
  }

  /** Replaces the keeper with that of a new daemon. */
  restart(options: Partial<LogKeeperOptions> = {}): LogKeeper {
    const { clock, runtime, workers, disk, folder } = this
    const ofDisk = { readUse: () => Promise.resolve(disk), isDiskShort: () => disk.isShort }
    const folders = { dataDirectory: folder, podLogDirectory: join(folder, 'pods') }
    this.keeper = new LogKeeper(
      { ...ofDisk, clock, runtime, workers, client: this.#client, logger: silentLogger },
      { ...folders, nodeName: 'n1', logRetentionHours: 168, logRetentionMib: 512, ...options },
    )
    return this.keeper
  }

  /** Adds a Pod that is younger than its namespace. Its UID is its name. */
  addPod(name: string, metadata: Partial<Pod['metadata']> = {}, spec: Parameters<typeof makePod>[0] = {}): Pod {
    const pod = makePod(spec, { name, uid: name, creationTimestamp: '2999-01-01T00:00:00Z', ...metadata })
    this.workers.set(name, { pod })
    return pod
  }

  /** Appends to a log file of the Pod, and returns its path. */
  write(pod: Pod, text: string, file = 'main/0.log'): string {
    const path = join(this.folder, 'pods', podLogFolder(pod), file)
    mkdirSync(dirname(path), { recursive: true })
    appendFileSync(path, text)
    return path
  }

  /** A Pod writes this log and is deleted. */
  async runPod(name: string, text: string, metadata: Partial<Pod['metadata']> = {}): Promise<void> {
    this.write(this.addPod(name, metadata), text)
    await this.keeper.removePod(name)
    this.workers.delete(name)
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }
}
