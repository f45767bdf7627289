// A refusal tells what was changed: by a diff that can be applied, and by the names of the fields where a diff would be
// long work.
import { deepEqual, equal, match } from 'node:assert/strict'
import * as fc from 'fast-check'
import { shownChange } from '../../../../node/resources/shown/changes.ts'
import { unifiedDiff } from '../../../../node/resources/shown/unified-diff.ts'

/** The lines with the hunks applied, each at the line that its head names. */
function patched(lines: readonly string[], diff: string): readonly string[] {
  const result: string[] = []
  let read = 0
  for (const line of diff.split('\n').slice(0, -1)) {
    const start = /^@@ -(\d+)/.exec(line)?.[1]
    if (start !== undefined) while (read < Number(start) - 1) result.push(lines[read++] ?? '')
    else if (!line.startsWith('+')) equal(line.slice(1), lines[read++])
    if (/^[ +]/.test(line)) result.push(line.slice(1))
  }
  return [...result, ...lines.slice(read)]
}

describe('resources / shown / changes', () => {
  it('are a diff that makes the new lines of the old', async () => {
    const lines = fc.array(fc.nat(30).map(String), { maxLength: 300, size: 'max' })
    await fc.assert(
      fc.property(lines, lines, fc.nat(300), (old, added, at) => {
        const now = old.toSpliced(at, 2, ...added).toSpliced(at >> 1, 1)
        deepEqual(patched(old, unifiedDiff(old, now) ?? ''), now)
      }),
      { seed: 1, numRuns: 100 },
    )
  })

  it('show the field under its name in Go, in its place there', () => {
    const diff = shownChange('PodSpec', { hostNetwork: true }, {}, 'spec') ?? ''
    match(
      diff,
      /^@@ -12,7 \+12,7 @@\n.*\n.*\n {2}"SecurityContext": \{\n- {2}"HostNetwork": false,\n\+ {2}"HostNetwork": true,\n/,
    )
    equal(shownChange('PodSpec', { hostNetwork: true }, { hostNetwork: true }, 'spec'), undefined)
  })

  it('are named if the values are large', () => {
    const specWith = (value: string) => ({ containers: [{ name: 'a', args: [value.repeat(100_000)] }] })
    equal(shownChange('PodSpec', specWith('a'), specWith('b'), 'spec'), 'changed: spec.containers[0].args[0]')
  })

  it('are not sought without end', () => {
    const old = Array.from({ length: 20_000 }, (_, at) => String(at))
    equal(
      unifiedDiff(
        old,
        old.map((line, at) => (at % 2 === 0 ? line : 'other')),
      ),
      undefined,
    )
  })
})
