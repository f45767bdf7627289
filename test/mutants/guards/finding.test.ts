// Mutation testing covers a new guard by default: each is in an area, or listed with a reason in unmutated.txt.
import { deepEqual, throws } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { blank, sources } from '../../tidy/sources.ts'
import { areas, filesOf } from './areas.ts'
import { isGuard, parseUnmutated } from './finding.ts'

describe('mutants / guards / finding', () => {
  it('knows a guard by what it calls, its folder or its name', () => {
    const is = ([path = '', text = '']: readonly string[]): boolean => isGuard({ path, text, code: blank(text) })
    const calls = [
      'await rm(folder)',
      'client.resource(pods)\n.delete(name)',
      'renameSync(a, b)',
      'throw forbidden(why)',
      'deps.rehearsal()',
      "send({ method: 'DELETE' })",
    ]
    const decisions = ['node/backup/policy/new.ts', 'node/new/retention.ts'].map((path) => [path, 'if (old) drop()'])
    deepEqual(
      [...calls.map((text) => ['node/new.ts', text]), ...decisions].filter((file) => !is(file)),
      [],
    )
    const others = ['seen.delete(key)', '// rm(folder)', 'errors.forbidden(path)', 'if (old) drop()']
    deepEqual(others.map((text) => ['node/new.ts', text]).filter(is), [])
  })

  it('takes no file without a reason', () => {
    deepEqual(parseUnmutated('# Why.\nedge a b\n'), ['node/edge/a.ts', 'node/edge/b.ts'])
    throws(() => parseUnmutated('# Why.\nedge a\n\nedge b\n'), /edge b has no reason/)
  })

  it('each guard is in an area or in unmutated.txt, and that lists no other file', () => {
    const mutated = new Set(filesOf(areas.flatMap((area) => area.sources.map((line) => line.replace(/ .*/, '')))))
    const listed = new Set(parseUnmutated(readFileSync(join(import.meta.dirname, 'unmutated.txt'), 'utf8')))
    const guards = sources(['node']).filter(isGuard)
    const unmutated = new Set(guards.map(({ path }) => path)).difference(mutated)
    deepEqual(
      { needAnAreaOrAReason: [...unmutated.difference(listed)], listedNeedlessly: [...listed.difference(unmutated)] },
      { needAnAreaOrAReason: [], listedNeedlessly: [] },
    )
  })
})
