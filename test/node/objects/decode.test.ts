// Decoding beyond the recorded answers: pruning, null, user-chosen keys, and that decoding twice changes nothing.
import assert from 'node:assert/strict'
import { decodeTyped, strictDecodingProblems } from '../../../node/objects/decode.ts'
import type { JsonObject } from '../../../node/objects/json.ts'

const configMap = 'io.k8s.api.core.v1.ConfigMap'
const pod = 'io.k8s.api.core.v1.Pod'

function decode(body: JsonObject, definition: string): { readonly object: JsonObject; readonly unknownFields: readonly string[] } {
  const decoded = decodeTyped(body, definition)
  assert.ok(decoded.ok, JSON.stringify(decoded))
  return decoded
}

describe('objects / decode', () => {
  it('prunes unknown fields and names them with their indexes', () => {
    const { object, unknownFields } = decode({ kind: 'Pod', spec: { containers: [{ name: 'c', frob: 1 }], x: null } }, pod)
    assert.deepEqual(unknownFields, ['spec.containers[0].frob', 'spec.x'])
    assert.deepEqual(object, { kind: 'Pod', metadata: {}, spec: { containers: [{ name: 'c', resources: {} }] }, status: {} })
    assert.deepEqual(strictDecodingProblems(['data.a'], unknownFields), ['duplicate field "data.a"', 'unknown field "spec.containers[0].frob"', 'unknown field "spec.x"'])
  })

  it('names what is wrong in the order of the text, and each thing once', () => {
    const text = '{"x":1,"spec":{"a":1,"a":2,"y":[{"z":1}]},"x":2}'
    assert.deepEqual(strictDecodingProblems(['spec.a', 'x'], ['x', 'spec.y[0].z'], text), ['unknown field "x"', 'duplicate field "spec.a"', 'unknown field "spec.y[0].z"'])
  })

  it('keeps a key named __proto__ as data', () => {
    const body: JsonObject = JSON.parse('{"data":{"__proto__":"x","a":"y"}}')
    const { object } = decode(body, configMap)
    assert.equal(JSON.stringify(object.data), '{"__proto__":"x","a":"y"}')
    assert.equal(Object.getPrototypeOf(object.data), Object.prototype)
  })

  it('writes zero values as the reference does', () => {
    const { object } = decode({ spec: { hostNetwork: false, terminationGracePeriodSeconds: 0, nodeName: '', tolerations: [], nodeSelector: {} } }, pod)
    assert.deepEqual(object.spec, { containers: null, terminationGracePeriodSeconds: 0 })
    const handler = { name: '', features: { recursiveReadOnlyMounts: true, userNamespaces: false } }
    assert.deepEqual(decode(handler, 'io.k8s.api.core.v1.NodeRuntimeHandler').object, handler)
  })

  it('changes nothing the second time', () => {
    const once = decode({ spec: { containers: [{ name: 'c', resources: { limits: { cpu: '1000m', memory: null } } }] }, metadata: { labels: { b: '1', a: '2' } } }, pod).object
    assert.deepEqual(decode(once, pod).object, once)
    assert.equal(JSON.stringify(decode(once, pod).object), JSON.stringify(once))
  })

  it('takes what a body shares with an object that was decoded before', () => {
    const old = decode({ metadata: { name: 'a', labels: { turn: '1' } }, spec: { containers: [{ name: 'c' }] } }, pod).object
    const body = { ...old, metadata: { name: 'a', labels: { turn: '2' }, strange: 1 } }
    const changed = decodeTyped(body, pod, old)
    assert.deepEqual(changed, decodeTyped(body, pod))
    assert.ok(changed.ok && changed.object['spec'] === old['spec'])
    assert.ok(!decodeTyped({ ...old, spec: { containers: 1 } }, pod, old).ok)
  })

  it('names a malformed value before a mismatch that came first', () => {
    const decoded = decodeTyped({ spec: { hostNetwork: 1, containers: [{ resources: { limits: { cpu: 'x' } } }] } }, pod)
    assert.ok(!decoded.ok && decoded.message.startsWith('quantities must match'))
  })

  it('keeps an empty list where any JSON may stand, as in the default of a schema', () => {
    const schema = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps'
    assert.deepEqual(decode({ default: [], required: [] }, schema).object, { default: [] })
  })

  it('keeps a number within the 64 bits that clients read', () => {
    const revision = 'io.k8s.api.apps.v1.ControllerRevision'
    const largest = JSON.stringify(decode(JSON.parse('{"revision":9223372036854775807}'), revision).object['revision'])
    assert.ok(BigInt(largest) < 2n ** 63n)
    assert.equal(decodeTyped({ revision: 1e19 }, revision).ok, false)
  })
})
