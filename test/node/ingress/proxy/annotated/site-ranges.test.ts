// The allow list of an Ingress that admits the site of its Pods, as one node sees it.
import { deepEqual } from 'node:assert/strict'
import { siteRangesCheck, withSiteRanges } from '../../../../../node/ingress/proxy/annotated/site-ranges.ts'
import type { ServingInput } from '../../../../../node/network/proxy/model.ts'
import type { Ingress } from '../../../../../node/objects/generated/networking-v1.ts'
import { allowlistAnnotation } from '../../../../../node/objects/services/allowed-clients.ts'

const ingress: Ingress = {
  metadata: { namespace: 'media', annotations: { 'shoal.dev/allow-site': 'true' } },
  spec: { defaultBackend: { service: { name: 'web' } } },
}

/** Each node is a site of its own. */
const withPodOn = (nodeName: string): ServingInput => ({
  self: 'home',
  members: [],
  nodeByAddress: new Map(),
  nodeOf: (name) => ({
    metadata: { annotations: { 'shoal.dev/zone': name, 'shoal.dev/addresses': '192.168.1.2/24' } },
  }),
  slicesOf: (key) =>
    key === 'media/web'
      ? [{ metadata: {}, addressType: 'IPv4', endpoints: [{ addresses: ['10.244.1.2'], nodeName }] }]
      : [],
})

describe('ingress / proxy / site ranges', () => {
  it('admits the LAN only in the site of the Pod, and notices that it has moved', () => {
    const places = ['home', 'shop'].map((name) => withPodOn(name))
    const lists = places.map((place) => withSiteRanges(ingress, place).metadata.annotations?.[allowlistAnnotation])
    deepEqual(lists, ['127.0.0.1/32,192.168.1.0/24', '127.0.0.1/32'])
    deepEqual(places.map(siteRangesCheck([ingress], withPodOn('home'))), [false, true])
  })
})
