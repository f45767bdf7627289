// A deep body with many unknown fields costs no more than its size.
import { deepEqual, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

describe('objects / decoding deep bodies', () => {
  it('makes the path to a place once for all unknown fields in it', function () {
    this.timeout(60_000)
    const script = `
      import { decodeTyped } from '${join(import.meta.dirname, '../../../node/objects/decode.ts')}'
      let body = Object.fromEntries(Array.from({ length: 20000 }, (_, at) => ['x' + at, 0]))
      for (let depth = 0; depth < 200; depth++) body = { not: body }
      const before = process.memoryUsage().heapUsed
      const { unknownFields } = decodeTyped(body, 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps')
      console.log(JSON.stringify([(process.memoryUsage().heapUsed - before) / 2 ** 20, unknownFields.length, unknownFields[0]]))`
    const [grownMiB, ...found] = JSON.parse(
      execFileSync(process.execPath, ['--input-type=module', '--disable-warning=ExperimentalWarning', '-e', script], {
        encoding: 'utf8',
      }),
    )
    deepEqual(found, [20_000, `${'not.'.repeat(200)}x0`])
    ok(grownMiB < 30, `${grownMiB} MiB`)
  })
})
