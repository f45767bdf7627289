// For which volumes `shoal volume move` waits until they have a copy again.
import { equal } from 'node:assert/strict'
import { hasRegularCopies } from '../../../../../node/cli/verbs/replacing/following.ts'
import { copiedVolume, makeAssignment, makeRepository, makeSnapshot } from '../../../../support/copies/fixtures.ts'

describe('cli / verbs / replacing / following', () => {
  it('expects another copy only of a volume that is copied regularly', () => {
    const record = { repositories: [makeRepository('b', [makeSnapshot(1)])] }
    const onRequest = makeAssignment({ holders: [], everyMs: undefined })
    equal(hasRegularCopies({ volume: copiedVolume({ assignment: makeAssignment(), record }) }), true)
    equal(hasRegularCopies({ volume: copiedVolume({ assignment: onRequest, record }) }), false)
  })
})
