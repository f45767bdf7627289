// The volume with the token is passed over by those who check Pods; a copy of it, which they do look into, gives them
// nothing to do.
import { deepEqual, equal } from 'node:assert/strict'
import { objectsIn } from '../../../../node/objects/access.ts'
import { tokenProjection } from '../../../../node/objects/pods/token-projection.ts'
import { hasOffField } from '../../../../node/objects/releases/off-fields.ts'
import { FieldErrors } from '../../../../node/resources/field-errors.ts'
import { podDefaults } from '../../../../node/resources/pod/defaults.ts'
import { fileWarnings, validateProjected } from '../../../../node/resources/pod/volume-files.ts'

describe('objects / pods / token-projection', () => {
  it('is valid, has all defaults, and gives no warning', () => {
    const volume = { name: 'token', projected: structuredClone(tokenProjection) }
    const errors = new FieldErrors()
    validateProjected(errors, volume.projected, 'projected')
    deepEqual([...errors.list(), ...fileWarnings(volume)], [])
    deepEqual(objectsIn(podDefaults({ spec: { volumes: [volume] } }), 'spec', 'volumes'), [volume])
    equal(hasOffField('io.k8s.api.core.v1.Volume', volume), false)
  })
})
