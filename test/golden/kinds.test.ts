// Holds the declarations of our kinds to what the real server shows of them: the rows of `kubectl get`, and the field selectors.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { required } from '../../protocol/base/assert.ts'
import { listIn, objectIn, stringIn, stringsIn } from '../../node/objects/access.ts'
import type { Json, JsonObject } from '../../node/objects/json.ts'
import { resourceByKind, resourceByName, resources } from '../../node/resources/registry.ts'
import { judge } from './judge.ts'

/** Rows that are not the recorded ones, each with its reason. */
const gaps: { readonly [id: string]: string } = {}

/** The server counted these some milliseconds earlier than the recording says. */
const withoutSeconds = (cell: Json): Json => (typeof cell === 'string' && /^\d+s$/.test(cell) ? 'seconds' : cell)

describe('golden / kinds', () => {
  it('prints the recorded tables', () => {
    const rows = readFileSync(join(import.meta.dirname, 'facts/tables.jsonl'), 'utf8').trimEnd().split('\n').map((line): JsonObject => JSON.parse(line))
    const passed = judge(rows, gaps, (row) => {
      const object = objectIn(row, 'object')
      const [version = '', group = ''] = stringIn(object, 'apiVersion').split('/').reverse()
      const definition = required(resourceByKind(group, version, stringIn(object, 'kind')), 'the kind')
      assert.deepEqual(definition.columns.map((column) => column.name), stringsIn(row, 'columns'))
      assert.deepEqual(definition.cells(object, Date.parse(stringIn(row, 'now'))).map(withoutSeconds), listIn(row, 'cells').map(withoutSeconds))
    })
    assert.equal(passed, rows.length - Object.keys(gaps).length)
  })

  it('knows the recorded field selectors and no other', () => {
    const lines = readFileSync(join(import.meta.dirname, 'facts/selectors.jsonl'), 'utf8').trimEnd().split('\n')
    const known = new Map<string, string[]>()
    for (const line of lines) {
      const [group = '', version = '', resource = '', label = ''] = stringsIn({ row: JSON.parse(line) }, 'row')
      known.set(`${group}/${version}/${resource}`, [...(known.get(`${group}/${version}/${resource}`) ?? []), label])
    }
    assert.equal(known.size, resources.filter((definition) => definition.group !== 'shoal.dev').length)
    for (const [key, labels] of known) {
      const [group = '', version = '', resource = ''] = key.split('/')
      const definition = required(resourceByName(group, version, resource), key)
      assert.deepEqual(Object.keys(definition.selectableFields({ metadata: {} })).sort(), labels.sort(), key)
    }
  })
})
