// Plugins that come, go, hang and come back, at real sockets.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { pluginRefused } from '../../../../node/kubelet/errors.ts'
import { PluginWatcher } from '../../../../node/kubelet/plugins/plugin-watcher.ts'
import type { Plugin, PluginHandler } from '../../../../node/kubelet/plugins/types.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { eventually } from '../../../support/eventually.ts'
import { PluginRegistrar } from '../../../support/kubelet/plugin-registrar.ts'

const info = (name: string, more: object = {}) => ({
  type: 'CSIPlugin',
  name,
  endpoint: '/csi.sock',
  supportedVersions: ['1.0.0'],
  ...more,
})

describe('kubelet / plugins / plugin watcher', () => {
  let folder: string
  let watcher: PluginWatcher
  let calls: string[]
  let refusal: string | undefined
  const registrars: PluginRegistrar[] = []
  const handler: PluginHandler = {
    register: async ({ name, endpoint }: Plugin) => {
      if (refusal !== undefined) throw pluginRefused.make({ plugin: name, reason: refusal })
      calls.push(`${name} at ${endpoint}`)
    },
    deregister: async ({ name }) => {
      calls.push(`no ${name}`)
    },
  }
  const plugin = async (
    path: string,
    ...args: [Parameters<typeof PluginRegistrar.at>[1]]
  ): Promise<PluginRegistrar> => {
    const made = await PluginRegistrar.at(join(folder, path), ...args)
    registrars.push(made)
    return made
  }
  const make = (): PluginWatcher =>
    new PluginWatcher({ clock: systemClock(), logger: silentLogger, handlers: { CSIPlugin: handler } }, folder)

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'plugins-'))
    calls = []
    refusal = undefined
    watcher = make()
  })
  afterEach(async () => {
    await watcher.stop()
    for (const each of registrars.splice(0)) each.stop()
    rmSync(folder, { recursive: true })
  })

  it('finds those that were there before it, and in folders that are made later', async () => {
    const early = await plugin('early.sock', info('early'))
    await watcher.start()
    await eventually('the early one is registered', () => early.isRegistered)
    mkdirSync(join(folder, 'some/where'), { recursive: true })
    const late = await plugin('some/where/late.sock', info('late', { endpoint: '' }))
    await eventually('the late one is registered', () => late.isRegistered)
    deepEqual(calls, ['early at /csi.sock', `late at ${join(folder, 'some/where/late.sock')}`])
  })

  it('tells its handler when one has gone, and when it is back', async () => {
    await watcher.start()
    const first = await plugin('a.sock', info('a'))
    await eventually('it is registered', () => first.isRegistered)
    first.stop()
    await eventually('it is gone', () => calls.includes('no a'))
    const second = await plugin('a.sock', info('a'))
    await eventually('it is back', () => second.isRegistered)
    deepEqual(calls, ['a at /csi.sock', 'no a', 'a at /csi.sock'])
  })

  it('asks one anew that was killed and made its socket again', async () => {
    await watcher.start()
    const first = await plugin('a.sock', info('a'))
    await eventually('it is registered', () => first.isRegistered)
    first.stop({ isKilled: true })
    const second = await plugin('a.sock', info('b'))
    await eventually('the new one is registered', () => second.isRegistered)
    deepEqual(
      calls.filter((call) => call !== 'no a'),
      ['a at /csi.sock', 'b at /csi.sock'],
    )
    equal(calls.filter((call) => call === 'no a').length, 1)
  })

  it('tells a plugin why it is not served, and asks again', async () => {
    await watcher.start()
    refusal = 'version 0.3 is too old'
    const old = await plugin('a.sock', info('a'))
    const unknown = await plugin('b.sock', info('b', { type: 'DRAPlugin' }))
    await eventually('both are refused', () => old.heard.length > 0 && unknown.heard.length > 0)
    match(old.heard[0] ?? '', /a is not registered: version 0\.3 is too old/)
    match(unknown.heard[0] ?? '', /does not support plugins of the type "DRAPlugin"/)
    refusal = undefined
    await eventually('it is asked again', () => old.isRegistered)
  })

  it('lets none wait for one that hangs', async () => {
    const hanging = await plugin('a.sock', () => new Promise(() => undefined))
    await watcher.start()
    await eventually('the first one hangs', () => hanging.asked > 0)
    const other = await plugin('b.sock', info('b'))
    await eventually('the other one is registered', () => other.isRegistered, 3_000)
  })

  it('finds after a restart what has stayed, and does not take leave of it', async () => {
    await watcher.start()
    const one = await plugin('a.sock', info('a'))
    await eventually('it is registered', () => one.isRegistered)
    await watcher.stop()
    watcher = make()
    await watcher.start()
    await eventually('it is registered again', () => one.heard.length === 2)
    deepEqual(calls, ['a at /csi.sock', 'a at /csi.sock'])
  })
})
