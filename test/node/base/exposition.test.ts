// The text of metrics, as Prometheus reads it.
import { equal } from 'node:assert/strict'
import { expositionText } from '../../../node/base/exposition.ts'

describe('base / exposition', () => {
  it('writes families with their values, and protects what would end a label', () => {
    equal(
      expositionText([
        {
          name: 'tries_total',
          type: 'counter',
          help: 'Tries\nin all.',
          samples: [
            { labels: { how: 'a "b" \\ c\nd' }, value: 3 },
            { labels: {}, value: Number.POSITIVE_INFINITY, atMs: 1_000 },
          ],
        },
        { name: 'empty', type: 'gauge', help: 'None.', samples: [] },
      ]),
      [
        '# HELP tries_total Tries\\nin all.',
        '# TYPE tries_total counter',
        'tries_total{how="a \\"b\\" \\\\ c\\nd"} 3',
        'tries_total +Inf 1000',
        '# HELP empty None.',
        '# TYPE empty gauge',
        '',
      ].join('\n'),
    )
  })
})
