// Unpacks the recordings into test/golden/facts, where the golden tests read them and people see what changes.
import { resources } from '../../node/resources/registry.ts'
import { records, table } from './facts.ts'
import type { Generated } from './facts.ts'

const isServed = (row: readonly string[]): boolean => resources.some(({ group, version, resource }) => row.slice(0, 3).join() === [group, version, resource].join())
const text = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('')

export const generated: Generated = new Map([
  ...['defaults', 'errors', 'patches', 'tables'].map((name) => [`test/golden/facts/${name}.jsonl`, text(records(name))] as const),
  ['test/golden/facts/selectors.jsonl', text(table('selectors').filter(isServed).map((row) => JSON.stringify(row)))],
])
