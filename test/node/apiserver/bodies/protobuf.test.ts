// Binary bodies: samples of the reference server decode to the JSON that it shows for the same object; damaged ones are
// refused and nothing else happens.
import { deepStrictEqual, ok, throws } from 'node:assert/strict'
import * as fc from 'fast-check'
import { decodeProtobuf, ProtobufError } from '../../../../node/apiserver/bodies/protobuf.ts'
import { isObject } from '../../../../node/objects/encoding.ts'
import type { Json, JsonObject } from '../../../../node/objects/json.ts'
import { readRecordings } from '../../../support/api/api-recordings.ts'

interface Sample { readonly id: string; readonly json: JsonObject; readonly protobuf: string }

const samples = readRecordings<Sample>('binary.jsonl')

/** Without what one form has and the other has not: managers, and creation times that are null. */
function comparable(value: Json | undefined): Json | undefined {
  if (Array.isArray(value)) return value.map((item) => comparable(item) ?? null)
  if (!isObject(value)) return value
  const kept = Object.entries(value).filter(([key, inner]) => key !== 'managedFields' && !(key === 'creationTimestamp' && inner === null))
  return Object.fromEntries(kept.map(([key, inner]) => [key, comparable(inner)]))
}

describe('apiserver / protobuf', () => {
  for (const sample of samples) {
    it(`reads ${sample.id}`, () => {
      deepStrictEqual(comparable(decodeProtobuf(Buffer.from(sample.protobuf, 'base64'))), comparable(sample.json))
    })
  }

  it('reads schemas of custom resources, where a field is one of two things or has no fields', () => {
    /** A field with a length: text or an inner message; of numbers below 128. */
    const part = (number: number, ...inner: readonly (Buffer | string)[]): Buffer => {
      const value = Buffer.concat(inner.map((one) => Buffer.from(one)))
      return Buffer.concat([Buffer.from(number < 16 ? [number * 8 + 2] : [(number * 8 + 2) % 128 + 128, number >> 4]), Buffer.from([value.length]), value])
    }
    const flag = (number: number): Buffer => Buffer.from([number * 8, 1])
    const type = (name: string): Buffer => part(5, name)
    const property = (name: string, ...schema: readonly Buffer[]): Buffer => part(29, part(1, name), part(2, ...schema))
    const schema = part(4, part(1, type('object'), property('list', type('array'), part(24, part(1, type('string')))), property('free', part(30, flag(1))), property('sized', part(8, part(1, '3')))))
    const definition = part(2, part(1, 'example.com'), part(7, part(1, 'v1'), flag(2), schema, part(5, part(1))))
    const bytes = Buffer.concat([Buffer.from('k8s\0'), part(1, part(1, 'apiextensions.k8s.io/v1'), part(2, 'CustomResourceDefinition')), part(2, definition)])
    deepStrictEqual(decodeProtobuf(bytes), {
      apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition',
      spec: { group: 'example.com', versions: [{ name: 'v1', served: true, subresources: { status: {} }, schema: { openAPIV3Schema: { type: 'object', properties: { list: { type: 'array', items: { type: 'string' } }, free: { additionalProperties: true }, sized: { default: 3 } } } } }] },
    })
  })

  it('refuses what has no envelope', () => {
    throws(() => decodeProtobuf(Buffer.from('abcd')), ProtobufError)
    throws(() => decodeProtobuf(Buffer.from([0x6b, 0x38, 0x73, 0x00])), ProtobufError)
  })

  it('damaged bytes decode or are refused, and never do more', async () => {
    const whole = Buffer.from(samples[0]?.protobuf ?? '', 'base64')
    await fc.assert(fc.property(fc.nat(whole.length - 1), fc.nat(255), fc.nat(whole.length), (at, value, end) => {
      const damaged = Buffer.from(whole.subarray(0, end))
      if (at < damaged.length) damaged[at] = value
      try {
        decodeProtobuf(damaged)
      } catch (error) {
        ok(error instanceof ProtobufError, String(error))
      }
    }), { numRuns: 500 })
  })
})
