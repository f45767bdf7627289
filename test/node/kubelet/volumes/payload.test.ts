// Files of config maps, secrets, downward API and projections: Kubernetes documentation, Volumes and Projected Volumes.
import { deepEqual, equal, throws } from 'node:assert/strict'
import type { PodSpec, Volume } from '../../../../node/objects/generated/core-v1.ts'
import { volumeFailed } from '../../../../node/kubelet/errors.ts'
import { hasPayload, volumePayload } from '../../../../node/kubelet/volumes/payload.ts'
import type { PayloadSources } from '../../../../node/kubelet/volumes/payload.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

const sources: PayloadSources = {
  podAddresses: [], hostAddresses: [], allocatable: {},
  configMap: (name) => (name === 'cm' ? { metadata: { name }, data: { a: 'A', b: 'B' }, binaryData: { c: btoa('C') } } : undefined),
  secret: (name) => (name === 'sec' ? { metadata: { name }, data: { pass: btoa('geheim') } } : undefined),
  token: (path) => (path === 'token' ? 'jwt' : undefined),
}

const files = (volume: Volume): { readonly [path: string]: string } =>
  Object.fromEntries([...volumePayload(makePod(), volume, sources)].map(([path, file]) => [path, `${new TextDecoder().decode(file.bytes)} ${file.mode.toString(8)}`]))

describe('kubelet / volumes / payload', () => {
  it('shows every key of a config map, binary ones too', () => {
    deepEqual(files({ name: 'v', configMap: { name: 'cm' } }), { a: 'A 644', b: 'B 644', c: 'C 644' })
  })
  it('shows chosen keys under their paths and modes', () => {
    deepEqual(files({ name: 'v', configMap: { name: 'cm', defaultMode: 0o600, items: [{ key: 'a', path: 'x/y' }, { key: 'b', path: 'z', mode: 0o440 }] } }), { 'x/y': 'A 600', z: 'B 440' })
  })
  it('gives private files to the user that the Pod names, if that is a user ID', () => {
    const volume = { name: 'v', configMap: { name: 'cm', items: [{ key: 'a', path: 'a' }, { key: 'b', path: 'b', mode: 0o600 }] } }
    const owners = (owner: string): readonly unknown[] => {
      const pod = { ...makePod(), metadata: { annotations: { 'shoal.dev/private-files-owner': owner } } }
      return [...volumePayload(pod, volume, sources).values()].map(({ user }) => user)
    }
    deepEqual(owners('1000'), [undefined, 1000])
    for (const odd of ['', '-1', 'app', '4294967296']) deepEqual(owners(odd), [undefined, undefined])
  })
  it('takes paths as people write them, in every kind of source', () => {
    for (const [path, plain] of [['./x', 'x'], ['x//y', 'x/y'], ['x/./y', 'x/y'], ['x/', 'x'], ['.x', '.x']] as const) {
      deepEqual(files({ name: 'v', configMap: { name: 'cm', items: [{ key: 'a', path }] } }), { [plain]: 'A 644' })
      deepEqual(Object.keys(files({ name: 'v', downwardAPI: { items: [{ path, fieldRef: { fieldPath: 'metadata.name' } }] } })), [plain])
      deepEqual(Object.keys(files({ name: 'v', projected: { sources: [{ secret: { name: 'sec', items: [{ key: 'pass', path }] } }] } })), [plain])
    }
  })
  it('fails the volume, and nothing else, for a path that names no file inside it', () => {
    for (const path of ['.', './', '/x', '../x', 'x/../y', './..data', '']) {
      throws(() => files({ name: 'v', configMap: { name: 'cm', items: [{ key: 'a', path }] } }), volumeFailed.is, path)
    }
  })
  it('decodes secrets', () => deepEqual(files({ name: 'v', secret: { secretName: 'sec', defaultMode: 0o400 } }), { pass: 'geheim 400' }))
  it('joins the sources of a projection', () => {
    deepEqual(files({
      name: 'v',
      projected: {
        sources: [
          { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } }, { configMap: { name: 'cm', items: [{ key: 'a', path: 'ca.crt' }] } },
          { downwardAPI: { items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }] } },
        ],
      },
    }), { token: 'jwt 644', 'ca.crt': 'A 644', namespace: 'default 644' })
  })
  it('keeps a token for the user or the group that the Pod names; the image\'s own user may read it otherwise', () => {
    const volume: Volume = { name: 'v', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }
    const token = (spec: Partial<PodSpec>): readonly unknown[] => {
      const file = volumePayload(makePod(spec), volume, sources).get('token')
      return [file?.mode, file?.user]
    }
    deepEqual(token({}), [0o644, undefined])
    deepEqual(token({ securityContext: { runAsUser: 7 } }), [0o600, 7])
    deepEqual(token({ securityContext: { fsGroup: 7 } }), [0o600, undefined])
    const asOther = { name: 'other', securityContext: { runAsUser: 8 } }
    deepEqual(token({ securityContext: { runAsUser: 7 }, containers: [{ name: 'main' }, asOther] }), [0o644, undefined])
  })
  it('names what is missing, unless it is optional', () => {
    throws(() => files({ name: 'v', configMap: { name: 'none' } }), /MountVolume\.SetUp failed for volume "v" : configmap "none" not found/)
    throws(() => files({ name: 'v', secret: { secretName: 'sec', items: [{ key: 'k', path: 'p' }] } }), /references non-existent secret key: k/)
    deepEqual(files({ name: 'v', secret: { secretName: 'none', optional: true } }), {})
  })
  it('knows which volumes are made of objects', () => {
    equal(hasPayload({ name: 'v', emptyDir: {} }), false)
    equal(hasPayload({ name: 'v', projected: {} }), true)
  })
})
