// Receivers, problems and messages for tests of notifications.
import { broken } from '../../../node/base/findings/finding.ts'
import { type Message, messageFor } from '../../../node/notify/model/message.ts'
import { type Problem, problemOf } from '../../../node/notify/model/problem.ts'
import type { Receiver } from '../../../node/notify/model/receivers.ts'
import { newIncident } from '../../../node/notify/model/tracking.ts'

/** A webhook, unless the fields say otherwise. */
export const receiverWith = (fields: Partial<Receiver>): Receiver => ({
  id: fields.name ?? 'hook',
  name: 'hook',
  type: 'webhook',
  url: 'http://127.0.0.1:1/',
  to: [],
  from: '',
  ca: '',
  everySeconds: 60,
  createdMs: 0,
  silentUntilMs: 0,
  ...fields,
})

/** The problem of a Deployment in the namespace shop. */
export const crashOf = (name: string, cause = 'It crashes'): Problem =>
  problemOf({ kind: 'Deployment', namespace: 'shop', name }, broken('container-crashed', cause, 'Mend it.'))

/** Text that would be a header, a mention or markup if it were taken for more than text. */
export const oddText = 'Größe\r\nBcc: other@example.test\r\n.\r\n``` @everyone <!channel> *bold* [a](b) &'

/** A message about so many problems with this cause. */
export function messageAbout(cause: string, count = 1): Message {
  const started = Array.from({ length: count }, (_, index) => newIncident(crashOf(`web-${index}`, cause), 0))
  return messageFor({ started, resolved: [] }, 'a')
}
