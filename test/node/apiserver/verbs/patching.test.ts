// Server-side apply reads YAML, and tells of keys that it gives twice as the reference does.
import { deepEqual, rejects } from 'node:assert/strict'
import type { FieldValidation } from '../../../../node/apiserver/bodies/body.ts'
import type { Call } from '../../../../node/apiserver/call.ts'
import { patchValue, readPatch } from '../../../../node/apiserver/verbs/patching.ts'
import { configMaps } from '../../../../node/resources/config-map.ts'

const yaml = `apiVersion: v1
kind: ConfigMap
metadata: {name: settings, "name": twice}
data:
  app.example.com/colour: red
  'size': "1"
  size: "2"
  app.example.com/colour: blue
`

describe('apiserver / patching', () => {
  async function apply(fieldValidation: FieldValidation): Promise<readonly string[]> {
    const call: Call = {
      method: 'PATCH',
      path: '',
      query: new URLSearchParams(),
      user: { name: 'ann', groups: [] },
      userAgent: 'test',
      signal: () => AbortSignal.timeout(1_000),
      body: { contentType: 'application/apply-patch+yaml', bytes: () => Promise.resolve(Buffer.from(yaml)) },
    }
    const options = { dryRun: false, fieldManager: 'ann', force: false, fieldValidation }
    const { object, warnings } = await patchValue(await readPatch(call), undefined, configMaps, options, 0, '')
    deepEqual(object.data, { 'app.example.com/colour': 'blue', size: '2' })
    return warnings
  }
  const repeated = [
    'line 3: key "name" already set in map',
    'line 7: key "size" already set in map',
    'line 8: key "app.example.com/colour" already set in map',
  ]

  it('refuses keys that are there twice, if asked to be strict', async () => {
    await rejects(apply('Strict'), {
      message: `error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n  ${repeated.join('\n  ')}`,
    })
  })

  it('warns of them otherwise, and is silent if asked to be', async () => {
    deepEqual(await apply('Warn'), repeated)
    deepEqual(await apply('Ignore'), [])
  })
})
