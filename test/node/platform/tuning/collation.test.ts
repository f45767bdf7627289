// A thread can sort with `localeCompare` without ICU's collation.
import { equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'

describe('platform / tuning / collation', () => {
  it('compares code units, and adds no enumerable property to strings', () => {
    const script = `
      import { avoidCollation } from '${import.meta.resolve('../../../../node/platform/tuning/collation.ts')}'
      avoidCollation()
      console.log(['B', 'a', 'b'].map((text) => text.localeCompare('a')).join(), Object.keys(String.prototype).length)`
    const flags = ['--input-type=module', '--no-warnings']
    equal(execFileSync(process.execPath, [...flags, '-e', script], { encoding: 'utf8' }), '-1,0,1 0\n')
  })
})
