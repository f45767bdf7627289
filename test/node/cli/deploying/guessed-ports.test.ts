// The warning about a guessed port that stayed closed.
import { deepEqual, equal, match } from 'node:assert/strict'
import { guessedPortNotes } from '../../../../node/cli/deploying/guessed-ports.ts'
import { readyAfterAnnotation } from '../../../../node/objects/docker/annotations.ts'
import { serviceLabel } from '../../../../node/objects/pods/projects.ts'

const at = (seconds: number) => new Date(seconds * 1000).toISOString()
const running = { name: 'dns', image: 'a', imageID: 'a', ready: true, restartCount: 0 }
const readyAfter = (seconds: number, wait = '60') => ({
  metadata: { labels: { [serviceLabel]: 'dns' }, annotations: { [readyAfterAnnotation]: wait } },
  spec: { containers: [{ name: 'dns', readinessProbe: { tcpSocket: { port: 80 } } }] },
  status: {
    conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: at(seconds) }],
    containerStatuses: [{ ...running, state: { running: { startedAt: at(0) } } }],
  },
})

describe('cli / deploying / guessed ports', () => {
  it('names the port once for all replicas', () => {
    const notes = guessedPortNotes([readyAfter(60), readyAfter(62)])
    equal(notes.length, 1)
    match(notes.join(), /^warning: dns did not open port 80, so it received no connections for 60 s/)
  })

  it('is silent if the port opened, was required, or the Pod became ready again much later', () => {
    deepEqual(guessedPortNotes([readyAfter(59), readyAfter(61, ''), readyAfter(600)]), [])
  })
})
