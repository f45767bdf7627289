// Whose certificate is enough for everything, and what everybody else must be allowed to do.
import { deepEqual } from 'node:assert/strict'
import { attributesOf, isAllowed, isMachine } from '../../../../node/kubelet/server/access.ts'

describe('kubelet / server / access', () => {
  it('lets administrators do everything, and nobody else; and knows the certificates of machines', () => {
    const cases = [{ O: 'system:nodes' }, { O: ['dev', 'system:masters'] }, { O: 'dev' }, {}, undefined]
    deepEqual(cases.map(isAllowed), [false, true, false, false, false])
    deepEqual(cases.map(isMachine), [true, false, false, false, false])
  })
  it('asks for the rights that roles of monitoring have', () => {
    deepEqual(attributesOf('GET', 'resourceMetrics'), { verb: 'get', subresources: ['metrics'] })
    deepEqual(attributesOf('GET', 'statsSummary'), { verb: 'get', subresources: ['stats'] })
    deepEqual(attributesOf('GET', 'pods'), { verb: 'get', subresources: ['pods', 'proxy'] })
    deepEqual(attributesOf('GET', 'runningPods'), attributesOf('GET', 'pods'))
    deepEqual(attributesOf('GET', 'logHistory'), { verb: 'get', subresources: ['proxy'] })
    deepEqual(attributesOf('GET', 'containerLogs'), { verb: 'get', subresources: ['proxy'] })
    deepEqual(attributesOf('POST', 'loadImage'), { verb: 'create', subresources: ['proxy'] })
  })
  it('takes the right to read for none to run programs', () => {
    deepEqual(attributesOf('GET', 'volumeContent'), { verb: 'create', subresources: ['proxy'] })
    deepEqual(attributesOf('GET', 'exec'), { verb: 'create', subresources: ['proxy'] })
  })
})
