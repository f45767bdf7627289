// Addresses of webhooks that a server refuses, in its words.
import { deepEqual } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { validateClient } from '../../../../node/resources/webhook-client.ts'
import { FieldErrors } from '../../../../node/resources/field-errors.ts'

function problems(client: JsonObject): readonly string[] {
  const errors = new FieldErrors()
  validateClient(errors, client, 'client')
  return errors.list().map(({ field, detail }) => `${field}: ${detail}`)
}

const service = (path: string): JsonObject => ({ service: { name: 'a', namespace: 'b', path } })

describe('resources / webhook client', () => {
  it('takes an address or a Service, with a path of names', () => {
    for (const client of [
      { url: 'https://a.example:8443/review' },
      service('/'),
      service('/apis/v1/review/'),
      { service: { name: 'a', namespace: 'b' } },
    ])
      deepEqual(problems(client), [])
  })
  it('refuses what is no address of a webhook', () => {
    deepEqual(problems({ url: 'https://me:secret@a.example/?a=b#c' }), [
      'client.url: Invalid value: "me:xxxxx": user information is not permitted in the URL',
      'client.url: Invalid value: "c": fragments are not permitted in the URL',
      'client.url: Invalid value: "a=b": query parameters are not permitted in the URL',
    ])
    deepEqual(problems({ url: 'http://a.example/' }), [
      'client.url: Invalid value: "http": \'https\' is the only allowed URL scheme; desired format: https://host[/path]',
    ])
    deepEqual(
      problems(service('a//b')).map((problem) => problem.replace(/^.*": /, '')),
      ["must start with a '/'", 'segment[0] may not be empty', 'segment[1] may not be empty'],
    )
    deepEqual(problems(service('/convert?version=1')).length, 1)
  })
})
