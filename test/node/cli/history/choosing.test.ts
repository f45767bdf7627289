// `shoal recover --keep`: what it shows, what it refuses, and that it succeeds only once all nodes have followed.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import type { ForkView } from '../../../../node/base/findings/history.ts'
import { unhealthFinding } from '../../../../node/objects/nodes/health.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const fork: ForkView = {
  incarnation: 1,
  sides: [
    {
      nodes: ['ant'],
      hasQuorum: true,
      newest: { node: 'ant', written: '2026-01-02T00:00:00Z' },
      only: [{ kind: 'configmaps', count: 5_000, names: ['shop/a', 'shop/b'] }],
    },
    {
      nodes: ['bee'],
      hasQuorum: false,
      newest: { node: 'bee', written: '2026-01-01T00:00:00Z' },
      only: [
        { kind: 'revocations', count: 1, names: ['3f9c'] },
        { kind: 'keys of volume copies', count: 1, names: ['shop/db (volume-key-1)'] },
        { kind: 'copies from before a rollback', count: 1, names: ['shop/files (f4ce)'] },
      ],
    },
  ],
  changed: [{ kind: 'secrets', count: 1, names: ['shop/db'] }],
}

describe('cli / history / choosing a side', () => {
  let command: TestCommand
  let chosen: unknown[]
  let looks: number

  beforeEach(async () => {
    command = new TestCommand()
    chosen = []
    looks = 0
    await command.serve({
      'GET /fork': () => Promise.resolve({ fork }),
      'POST /fork': async ({ body }) => ({ chosen: String(chosen.push(await body())) }),
      'GET /history': () => {
        looks += chosen.length
        const ant = { name: 'ant', incarnation: looks > 0 ? 9 : 1, isInQuorum: true }
        const bee = { name: 'bee', incarnation: looks > 1 ? 9 : 1, isInQuorum: looks > 2 }
        return Promise.resolve({ findings: [], nodes: [ant, bee] })
      },
      'GET /status': () => {
        const finding = unhealthFinding('it', { cause: 'forked', isExcluded: true })
        // A node that is down stays forked, and is not waited for.
        return Promise.resolve({ peers: (looks > 3 ? ['cat'] : ['bee', 'cat']).map((name) => ({ name, finding })) })
      },
    })
  })
  afterEach(() => command.end())

  it('shows the differences, warns of revocations that are undone, and waits for the last node', async () => {
    const { status, out } = await command.ask('recover', '--keep', 'ant', '--yes')
    deepEqual([status, chosen, looks], [0, [{ node: 'ant', incarnation: 1 }], 4])
    match(out.join('\n'), /Only on ant .*\n {2}configmaps: shop\/a, shop\/b and 4998 more\n/)
    match(out.join('\n'), /but different:\n {2}secrets: shop\/db/)
    match(out.join('\n'), /revoked credentials become valid again: 3f9c/)
    match(out.join('\n'), /deleted after three days: shop\/db \(volume-key-1\)\. .* first save each key .* can read it/)
    match(out.join('\n'), /lost in a rollback: shop\/files \(f4ce\)/)
  })

  it('does not warn of the revocations of the side that is kept', async () => {
    const { out } = await command.ask('recover', '--keep', 'bee')
    match(out.join('\n'), /every write that only ant committed/)
    doesNotMatch(out.join('\n'), /valid again|are deleted|lost in a rollback/)
  })

  it('does nothing for a node of no side, or together with another way to recover', async () => {
    equal((await command.ask('recover', '--keep', 'cat', '--yes')).status, 2)
    equal((await command.ask('recover', '--keep', 'ant', '--alone', '--yes')).status, 2)
    deepEqual(chosen, [])
  })
})
