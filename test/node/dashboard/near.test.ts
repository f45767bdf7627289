// Pods that a selector just misses, and texts that differ by some lines.
import { deepEqual } from 'node:assert/strict'
import { diffLines, hunks } from '../../../node/dashboard/diff.ts'
import { nearMisses } from '../../../node/dashboard/near.ts'
import type { Pod } from '../../../node/dashboard/objects.ts'

const pod = (name: string, labels: { readonly [key: string]: string }): Pod => ({
  metadata: { name, uid: name, resourceVersion: '1', labels },
})
const whys = (
  selector: { readonly [key: string]: string },
  ...labels: readonly { readonly [key: string]: string }[]
): readonly string[] =>
  nearMisses(
    selector,
    labels.map((one, i) => pod(`p${i}`, one)),
  ).map(({ why }) => why)

describe('dashboard / near misses', () => {
  it('a misspelt value, another key, and one label of several', () => {
    deepEqual(whys({ app: 'web' }, { app: 'wbe' }, { name: 'web' }, { app: 'database' }, { app: 'web' }), [
      'has app=wbe, not app=web',
      'has name=web, not app=web',
    ])
    deepEqual(
      whys({ app: 'web', tier: 'front' }, { app: 'web' }, { app: 'web', tier: 'back' }, { app: 'x', tier: 'y' }),
      ['has no label tier', 'has tier=back, not tier=front'],
    )
  })
})

describe('dashboard / diff', () => {
  const signs = (a: string, b: string): string =>
    diffLines(a, b)
      .map(({ sign, text }) => `${sign}${text}`)
      .join('|')

  it('keeps what both have', () => {
    deepEqual(signs('a\nb\nc', 'a\nx\nc'), ' a|-b|+x| c')
    deepEqual(signs('a\nb', 'a\nb'), ' a| b')
    deepEqual(signs('b', 'a\nb\nc'), '+a| b|+c')
  })

  it('shows the lines around a change, and leaves out the rest', () => {
    const lines = Array.from({ length: 9 }, (_, i) => String(i))
    const changed = lines.with(4, 'new')
    deepEqual(
      hunks(diffLines(lines.join('\n'), changed.join('\n')), 1).map((line) =>
        line === undefined ? '…' : `${line.sign}${line.text}`,
      ),
      ['…', ' 3', '-4', '+new', ' 5', '…'],
    )
  })
})
