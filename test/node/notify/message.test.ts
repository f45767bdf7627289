// The order of the problems in a message that has no room for all.
import { match } from 'node:assert/strict'
import { broken } from '../../../node/base/findings/finding.ts'
import { messageFor } from '../../../node/notify/model/message.ts'
import { problemOf } from '../../../node/notify/model/problem.ts'
import { newIncident } from '../../../node/notify/model/tracking.ts'
import { crashOf } from '../../support/notify/fixtures.ts'

describe('notify / message', () => {
  it('names a failed node before problems that another receiver was told of', () => {
    const older = Array.from({ length: 30 }, (_, at) => ({ ...newIncident(crashOf(`web-${at}`), 0), told: ['other'] }))
    const node = problemOf({ kind: 'Node', namespace: '', name: 'box' }, broken('node-failing', 'It is gone', ''))
    const { title, text } = messageFor({ started: [...older, newIncident(node, 0)], resolved: [] }, 'a')
    match(title, /box: It is gone/)
    match(text, /It is gone[^]*And \d+ more/)
  })
})
