// Recursive read-only mounts: where they are made, refused and told of (Kubernetes documentation, Recursive read-only
// mounts).
import { deepEqual, equal, throws } from 'node:assert/strict'
import type { VolumeMount } from '../../../../node/objects/generated/core-v1.ts'
import { isRecursive, mountStatuses, recursiveMountsNote } from '../../../../node/kubelet/spec/recursive-mounts.ts'
import type { RuntimeMount } from '../../../../node/kubelet/runtime/types.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

const mount = (fields: Partial<VolumeMount>): VolumeMount => ({
  name: 'data',
  mountPath: '/data',
  readOnly: true,
  ...fields,
})
const refusal = (why: string) => ({
  message: `failed to resolve recursive read-only mode: volume "data" requested recursive read-only mode, but it is not ${why}`,
})

describe('kubelet / spec / recursive mounts', () => {
  it('are made where they are asked for and possible', () => {
    const made = (recursiveReadOnly?: string) =>
      [true, false].map((isSupported) => isRecursive(mount({ recursiveReadOnly }), isSupported))
    deepEqual(
      [made(), made(''), made('Disabled'), made('IfPossible')],
      [
        [false, false],
        [false, false],
        [false, false],
        [true, false],
      ],
    )
    equal(isRecursive(mount({ recursiveReadOnly: 'Enabled', mountPropagation: 'None' }), true), true)
  })

  it('are refused where they must be and cannot', () => {
    throws(() => isRecursive(mount({ recursiveReadOnly: 'Enabled' }), false), refusal('supported by the runtime'))
    throws(
      () => isRecursive(mount({ recursiveReadOnly: 'IfPossible', mountPropagation: 'HostToContainer' }), true),
      refusal('compatible with propagation "HostToContainer"'),
    )
    throws(() => isRecursive(mount({ recursiveReadOnly: 'IfPossible', readOnly: false }), true), refusal('read-only'))
  })

  it('are told of as they were made', () => {
    const made = (containerPath: string, more: Partial<RuntimeMount> = {}): RuntimeMount => ({
      containerPath,
      hostPath: '/x',
      readonly: true,
      propagation: 'PROPAGATION_PRIVATE',
      ...more,
    })
    const container = named('main', {
      volumeMounts: [
        mount({ recursiveReadOnly: 'IfPossible' }),
        mount({ mountPath: '/other' }),
        { name: 'data', mountPath: '/written' },
      ],
    })
    const statuses = (note: { readonly [name: string]: string }) =>
      mountStatuses(container, note).map(({ mountPath, readOnly, recursiveReadOnly }) => [
        mountPath,
        readOnly,
        recursiveReadOnly,
      ])
    deepEqual(statuses(recursiveMountsNote([made('/data', { recursiveReadOnly: true }), made('/other')])), [
      ['/data', true, 'Enabled'],
      ['/other', true, 'Disabled'],
      ['/written', undefined, undefined],
    ])
    deepEqual(recursiveMountsNote([made('/data')]), {})
    deepEqual(statuses({})[0], ['/data', true, 'Disabled'])
  })
})
