// A cluster IP that leads to its Pods on every port: its rules, and which connections are forgotten when.
import { deepEqual, equal } from 'node:assert/strict'
import { purgeArguments } from '../../../../node/network/proxy/flows-driver.ts'
import { purges, type Reachable, reachable } from '../../../../node/network/proxy/flows-plan.ts'
import { ProxyModel, type Rule } from '../../../../node/network/proxy/model.ts'
import { elementsOf } from '../../../../node/network/proxy/rules.ts'
import type { Service } from '../../../../node/objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../../../node/objects/generated/discovery-v1.ts'

const metadata = { name: 'db', namespace: 'shop', labels: { 'shoal.dev/every-port': 'true' } }
const service: Service = {
  metadata,
  spec: { clusterIP: '10.96.0.5', ports: [{ name: 'none', port: 9, nodePort: 30_009 }] },
}

/** By the last byte of each address, whether it is ready. */
const sliceOf = (pods: Readonly<Record<number, boolean>>): EndpointSlice => ({
  metadata,
  addressType: 'IPv4',
  ports: [{ name: 'none', port: 9 }],
  endpoints: Object.entries(pods).map(([last, ready]) => ({ addresses: [`10.244.0.${last}`], conditions: { ready } })),
})

function rulesOf(slice: EndpointSlice, of = service): readonly Rule[] {
  return new ProxyModel().next(
    { services: [of], slicesOf: () => [slice], members: [], self: 'a', nodeByAddress: new Map(), hostPorts: [] },
    [],
  )
}

const state = (pods: Readonly<Record<number, boolean>>): Reachable => reachable(rulesOf(sliceOf(pods)), [sliceOf(pods)])
const forgotten = (before: Reachable, after: Reachable): readonly string[] =>
  purges(before, after).map((purge) => purgeArguments(purge).join(' '))

describe('network / proxy / every port', () => {
  it('leads TCP, UDP and ping at the cluster IP to the ready Pods, and refuses without any', () => {
    deepEqual(
      [...(elementsOf(rulesOf(sliceOf({ 1: true, 2: false }))).get('every_endpoints') ?? [])],
      ['tcp', 1, 'udp'].map((each) => [`10.96.0.5 . ${each} . 0`, '10.244.0.1']),
    )
    equal(elementsOf(rulesOf(sliceOf({}))).get('refused_addresses')?.size, 3)
    equal(
      elementsOf(rulesOf(sliceOf({ 1: true }), { ...service, metadata: { name: 'db' } })).get('every_port')?.size,
      0,
    )
  })

  it('lets TCP to a Pod that ends go on until the Pod is gone', () => {
    deepEqual(forgotten(state({ 1: true, 2: true }), state({ 1: false, 2: true })), [
      '-D -p udp --orig-dst 10.96.0.5 --reply-src 10.244.0.1',
      '-D -p tcp --state SYN_SENT --dst-nat 10.244.0.1 --reply-port-src 9',
      '-D -p tcp --state SYN_SENT --dst-nat 10.244.0.1',
    ])
    deepEqual(
      forgotten(state({ 1: false, 2: true }), state({ 2: true })).filter((line) => line.includes('tcp')),
      ['-D -p tcp --dst-nat 10.244.0.1 --reply-port-src 9', '-D -p tcp --dst-nat 10.244.0.1'],
    )
  })

  it('keeps connections to ports that no Service lists when the daemon starts again', () => {
    const now = state({ 1: true })
    const others = [
      { protocol: 'tcp', address: '10.244.0.1', port: 5432 },
      { protocol: 'tcp', address: '10.244.0.7', port: 5432 },
    ] as const
    deepEqual(forgotten({ ...now, others }, now), ['-D -p tcp --dst-nat 10.244.0.7 --reply-port-src 5432'])
  })
})
