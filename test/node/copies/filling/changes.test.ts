// From what `restic diff` prints to what is removed and restored. test/e2e/unattended/last-pass.long.test.ts does the
// same with restic itself.
import { deepEqual, equal } from 'node:assert/strict'
import { changesIn } from '../../../../node/copies/filling/changes.ts'

const end = '{"message_type":"statistics"}\n'
const diff = (...changes: readonly (readonly [string, string])[]): string =>
  changes.map(([modifier, path]) => `${JSON.stringify({ message_type: 'change', path, modifier })}\n`).join('') + end

describe('copies / filling / changes', () => {
  it('a folder that stays gets only its own attributes; what comes, goes or changes its type is taken whole', () => {
    const changes = changesIn(
      diff(
        ['U', '/v/'],
        ['M', '/v/a'],
        ['-', '/v/gone/'],
        ['-', '/v/gone/x'],
        ['+', '/v/new/'],
        ['+', '/v/new/y'],
        ['TU', '/v/t/'],
      ),
    )
    deepEqual(changes, { remove: ['/v/a', '/v/gone', '/v/t'], patterns: ['/v', '!/v/*', '/v/a', '/v/new', '/v/t'] })
  })

  it('a name is no pattern', () => {
    deepEqual(changesIn(diff(['+', '/v/a*[b]?\\']))?.patterns, ['/v/a\\*\\[b]\\?\\\\'])
  })

  it('all is restored if a name is lost or leads elsewhere, the list is cut off, or very much has changed', () => {
    const many = Array.from({ length: 3000 }, (_, index) => ['+', `/v/${index}`] as const)
    for (const text of [
      diff(['+', '/v/\uFFFD']),
      diff(['-', '/v/../other']),
      diff(['+', '/v/a']).replace(end, ''),
      diff(...many),
    ])
      equal(changesIn(text), undefined)
  })
})
