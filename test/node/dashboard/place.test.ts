// Addresses within the page: where, in which namespace, in which state; also those that were made before namespaces
// were in them.
import { deepEqual, equal } from 'node:assert/strict'
import { hashOf, partsOf, placeIn } from '../../../node/dashboard/place.ts'

describe('dashboard / place', () => {
  it('is written and read', () => {
    const place = { path: '/pods/web%20server', namespace: 'team-a', state: 'bad' }
    equal(hashOf(place), '#/pods/web%20server?namespace=team-a&state=bad')
    deepEqual(placeIn(hashOf(place)), place)
  })

  it('has the order of a list', () => {
    const place = { path: '/pods', namespace: undefined, state: '', sort: '-Node, IP' }
    deepEqual(placeIn(hashOf(place)), place)
  })

  it('may say less', () => {
    deepEqual(placeIn(''), { path: '/', namespace: undefined, state: '' })
    deepEqual(placeIn('#/pods/in%20trouble'), { path: '/pods/in%20trouble', namespace: undefined, state: '' })
    equal(hashOf({ path: '/pods', namespace: '', state: '' }), '#/pods')
  })

  it('parts lose their escapes, and what is none stays', () =>
    deepEqual(partsOf('/pods/a%20b/100%'), ['pods', 'a b', '100%']))
})
