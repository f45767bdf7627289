// Which part of its object an event is about.
import { deepEqual } from 'node:assert/strict'
import { hasTopic, topicAnnotations } from '../../../../node/base/findings/event-topics.ts'

describe('base / findings / event topics', () => {
  const hosts = ['shop.test', 'www.shop.test', 'api.shop.test']
  const hostsOf = (event: Parameters<typeof hasTopic>[0]) => hosts.filter((host) => hasTopic(event, host))

  it('goes by the annotation, whatever the message says', () => {
    const annotations = topicAnnotations(['www.shop.test', 'api.shop.test'])
    deepEqual(hostsOf({ message: 'shop.test', metadata: { annotations } }), ['www.shop.test', 'api.shop.test'])
  })

  it('does not take a host for its parent domain in an event of 0.2.0', () => {
    const message = 'The Secret tls has a certificate for www.shop.test, api.shop.test until 2027-04-01T00:00:00Z.'
    deepEqual(hostsOf({ message, metadata: {} }), ['www.shop.test', 'api.shop.test'])
  })
})
