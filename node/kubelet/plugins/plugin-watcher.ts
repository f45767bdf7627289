// Finds the plugins of this machine, as every kubelet does: each puts a socket into a folder (`plugins_registry`) or
// one below it, is asked there what it is, and is told whether it is served. Those that were there before the daemon
// are found as well. The handler of its type does the rest. When a socket vanishes the plugin is gone; one that appears
// anew under the same name is asked anew.
import { type FSWatcher, watch } from 'node:fs'
import { mkdir, readdir, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { type Clock, every, type Timer } from '../../base/clock.ts'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import { messageOf } from '../../base/errors.ts'
import type { Startable } from '../../base/lifecycle.ts'
import type { Logger } from '../../base/logger.ts'
import { WorkQueue } from '../../base/work-queue.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { ifMissing } from '../../platform/failures.ts'
import { pluginCallFailed, pluginRefused } from '../errors.ts'
import {
  pluginBackOffFirstMs,
  pluginBackOffMostMs,
  pluginLookMs,
  pluginRegistrationMs,
  pluginsAtOnce,
  pluginsMost,
} from '../limits.ts'
import { readDefinitions, RpcClient } from '../rpc.ts'
import type { Call } from '../rpc.ts'
import type { Plugin, PluginHandler } from './types.ts'

export interface PluginWatcherDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** By the type that plugins name. */
  readonly handlers: { readonly [type: string]: PluginHandler }
}

interface PluginInfoMessage {
  readonly type: string
  readonly name: string
  readonly endpoint: string
  readonly supportedVersions: readonly string[]
}

interface Taken {
  readonly plugin: Plugin
  readonly handler: PluginHandler
  /** Which socket it registered at; undefined until it has. */
  readonly life: string | undefined
}

export class PluginWatcher implements Startable {
  readonly #deps: PluginWatcherDeps
  readonly #folder: string
  readonly #look: CoalescedRun
  readonly #queue: WorkQueue
  readonly #watched = new Map<string, { readonly life: string; readonly watcher: FSWatcher }>()
  /** Sockets that are there, each with what tells it from a later one under the same path. */
  #found: ReadonlyMap<string, string> = new Map()
  /** By socket. */
  readonly #taken = new Map<string, Taken>()
  #definitions: ReturnType<typeof readDefinitions> | undefined
  #timer: Timer | undefined
  #warned = false
  #stopped = true

  constructor(deps: PluginWatcherDeps, folder: string) {
    const { clock, logger } = deps
    this.#deps = deps
    this.#folder = folder
    this.#look = new CoalescedRun(
      {
        clock,
        run: () => this.#find(),
        failed: (error) => logger.warn('the folder of plugins could not be read', { folder, error }),
      },
      pluginLookMs,
    )
    this.#queue = new WorkQueue(
      {
        clock,
        run: (socket, signal) => this.#settle(socket, signal),
        failed: (socket, error) =>
          logger.warn('a plugin could not be registered and is asked again', { socket, error }),
      },
      {
        capacity: pluginsMost,
        concurrency: pluginsAtOnce,
        backoffBaseMs: pluginBackOffFirstMs,
        backoffMostMs: pluginBackOffMostMs,
      },
    )
  }

  start(): Promise<void> {
    this.#stopped = false
    this.#look.changed()
    // The kernel tells of changes; it is looked anyway, for it may have no room for more watches.
    this.#timer = every(this.#deps.clock, pluginLookMs, () => this.#look.changed())
    return Promise.resolve()
  }

  /** Plugins stay as they are: the next daemon finds them. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    await Promise.all([this.#look.stop(), this.#queue.stop()])
    for (const { watcher } of this.#watched.values()) watcher.close()
    this.#watched.clear()
  }

  async #find(): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o750 })
    const sockets = new Map<string, string>()
    const folders = new Set<string>()
    await this.#walk(this.#folder, sockets, folders)
    for (const [folder, { watcher }] of this.#watched) {
      if (folders.has(folder)) continue
      watcher.close()
      this.#watched.delete(folder)
    }
    const before = this.#found
    this.#found = sockets
    for (const path of new Set([...before.keys(), ...sockets.keys()]))
      if (before.get(path) !== sockets.get(path)) this.#queue.add(path)
  }

  async #walk(folder: string, sockets: Map<string, string>, folders: Set<string>): Promise<void> {
    const life = await lifeOf(folder, 'birthtimeMs')
    if (life === undefined || this.#stopped) return
    folders.add(folder)
    // Before it is read: what comes in between is told of.
    this.#watch(folder, life)
    for (const entry of await readdir(folder, { withFileTypes: true }).catch(ifMissing([]))) {
      // As in Kubernetes: hidden ones are on their way to their real name.
      if (entry.name.startsWith('.')) continue
      const path = join(folder, entry.name)
      if (entry.isDirectory()) await this.#walk(path, sockets, folders)
      const socket = entry.isSocket() ? await lifeOf(path, 'mtimeMs') : undefined
      if (socket !== undefined) sockets.set(path, socket)
    }
  }

  #watch(folder: string, life: string): void {
    const known = this.#watched.get(folder)
    if (known?.life === life) return
    known?.watcher.close()
    try {
      const watcher = watch(folder, { persistent: false }, () => this.#look.changed())
      watcher.on('error', () => watcher.close())
      this.#watched.set(folder, { life, watcher })
    } catch (error) {
      if (!this.#warned)
        this.#deps.logger.warn('the kernel does not tell of new plugins, so that they are found a little later', {
          folder,
          error,
        })
      this.#warned = true
    }
  }

  /** Brings one socket's plugin to where it should be. */
  async #settle(socket: string, signal: AbortSignal): Promise<WorkResult> {
    const life = this.#found.get(socket)
    const taken = this.#taken.get(socket)
    if (life === undefined) {
      await taken?.handler.deregister(taken.plugin)
      if (taken !== undefined)
        this.#deps.logger.info('a plugin is gone', { type: taken.plugin.type, name: taken.plugin.name })
      this.#taken.delete(socket)
    } else if (taken?.life !== life) await this.#register(socket, life, taken, signal)
    return {}
  }

  async #register(socket: string, life: string, before: Taken | undefined, signal: AbortSignal): Promise<void> {
    this.#definitions ??= readDefinitions(new URL('./registration.proto', import.meta.url))
    const client = new RpcClient(socket, {
      timeoutMs: pluginRegistrationMs,
      failed: (failure, cause) => pluginCallFailed.make({ ...failure, plugin: basename(socket) }, cause),
    })
    // The end of the daemon waits for no plugin.
    const close = (): void => client.close()
    signal.addEventListener('abort', close)
    try {
      const call = client.service(this.#definitions.lookupService('pluginregistration.Registration'))
      const info = await call<PluginInfoMessage>('GetInfo', {})
      const plugin: Plugin = {
        type: info.type,
        name: info.name,
        endpoint: info.endpoint === '' ? socket : info.endpoint,
        versions: info.supportedVersions,
        socket,
      }
      await this.#take(plugin, before).catch((error: unknown) => refuse(call, error))
      await call('NotifyRegistrationStatus', { pluginRegistered: true, error: '' })
      const taken = this.#taken.get(socket)
      if (taken !== undefined) this.#taken.set(socket, { ...taken, life })
      this.#deps.logger.info('a plugin is registered', {
        type: plugin.type,
        name: plugin.name,
        endpoint: plugin.endpoint,
      })
    } finally {
      signal.removeEventListener('abort', close)
      close()
    }
  }

  async #take(plugin: Plugin, before: Taken | undefined): Promise<void> {
    const handler = this.#deps.handlers[plugin.type]
    if (handler === undefined)
      throw pluginRefused.make({
        plugin: plugin.name,
        reason: `this kubelet does not support plugins of the type "${plugin.type}"`,
      })
    if (before !== undefined && (before.plugin.name !== plugin.name || before.plugin.type !== plugin.type))
      await before.handler.deregister(before.plugin)
    // If it vanishes meanwhile, or fails half-way, the handler hears of its end.
    this.#taken.set(plugin.socket, { plugin, handler, life: undefined })
    await handler.register(plugin)
  }
}

/** Tells the plugin why it is not served. */
async function refuse(call: Call, error: unknown): Promise<never> {
  // If it does not hear this either, the first reason is the one that counts.
  await call('NotifyRegistrationStatus', { pluginRegistered: false, error: messageOf(error) }).catch(() => undefined)
  throw error
}

/**
 * What tells a socket or a folder from a later one in its place: its number may be used again, and its owner may change
 * while it lives.
 */
async function lifeOf(path: string, time: 'birthtimeMs' | 'mtimeMs'): Promise<string | undefined> {
  const found = await stat(path).catch(ifMissing(undefined))
  return found === undefined ? undefined : `${found.ino} ${found[time]}`
}
