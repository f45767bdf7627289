// Links to the logs of containers, under the names that log collectors know.
import { deepEqual, equal } from 'node:assert/strict'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { LogLinks, logLink } from '../../../../node/kubelet/logs/links.ts'
import type { RuntimeContainer } from '../../../../node/kubelet/runtime/types.ts'
import { podNameLabel, podNamespaceLabel, podUidLabel } from '../../../../node/kubelet/spec/configs.ts'
import { eventually } from '../../../support/eventually.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makeContainer } from '../../../support/kubelet/pod-fixtures.ts'

const container = (name: string, fields: Partial<RuntimeContainer> = {}): RuntimeContainer =>
  makeContainer({
    id: `${name}5f`,
    name,
    labels: { [podNameLabel]: 'web-0', [podNamespaceLabel]: 'shop', [podUidLabel]: 'u1' },
    ...fields,
  })

describe('kubelet / logs / links', () => {
  let folder: string
  let links: LogLinks
  let there: readonly RuntimeContainer[]
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-links-'))
    there = []
    links = new LogLinks(
      { containers: () => there, clock: new ManualClock(), logger: silentLogger },
      { podLogDirectory: join(folder, 'pods'), containerLogDirectory: join(folder, 'containers') },
    )
  })
  afterEach(async () => {
    await links.stop()
    rmSync(folder, { recursive: true })
  })
  const found = (): readonly string[] =>
    existsSync(join(folder, 'containers')) ? readdirSync(join(folder, 'containers')).sort() : []
  const become = async (containers: readonly RuntimeContainer[], expected: readonly string[]): Promise<void> => {
    there = containers
    links.changed()
    await eventually(`the links ${expected.join()}`, () => found().join() === expected.join())
  }

  it('say Pod, namespace and container, and lead to the log', async () => {
    await become(
      [container('main', { attempt: 2 }), container('new', { state: 'created' })],
      ['web-0_shop_main-main5f.log'],
    )
    equal(
      readlinkSync(join(folder, 'containers/web-0_shop_main-main5f.log')),
      join(folder, 'pods/shop_web-0_u1/main/2.log'),
    )
  })

  it('go with their containers', async () => {
    await become(
      [container('a'), container('b', { state: 'exited' })],
      ['web-0_shop_a-a5f.log', 'web-0_shop_b-b5f.log'],
    )
    await become([container('b')], ['web-0_shop_b-b5f.log'])
  })

  it('of another kubelet stay, and those of Pods that went while no daemon ran go', async () => {
    mkdirSync(join(folder, 'pods/theirs/main'), { recursive: true })
    mkdirSync(join(folder, 'containers'))
    writeFileSync(join(folder, 'containers/file'), '')
    symlinkSync(join(folder, 'pods/theirs/main/0.log'), join(folder, 'containers/theirs.log'))
    symlinkSync(join(folder, 'pods/gone/main/0.log'), join(folder, 'containers/gone.log'))
    await become([], ['file', 'theirs.log'])
  })

  it('have names that a file may have', () => {
    const [name] = logLink(
      container('main', { labels: { [podNameLabel]: 'x'.repeat(253), [podNamespaceLabel]: 'n' } }),
      '/logs',
    )
    deepEqual([name.length, name.endsWith('.log')], [255, true])
  })
})
