// What machines may have of each other's kubelets: by the agreed table of the moment, whatever their certificates say.
import { deepEqual, equal, match } from 'node:assert/strict'
import { refusedDeed, type KubeletDeed, type Machine } from '../../../node/identity/deeds.ts'

const deeds: readonly KubeletDeed[] = [
  'containerLogs',
  'exec',
  'logHistory',
  'attach',
  'portForward',
  'pods',
  'runningPods',
  'healthz',
  'metrics',
  'containerMetrics',
  'healthMetrics',
  'probeMetrics',
  'resourceMetrics',
  'statsSummary',
  'statsPast',
  'ingressTraffic',
  'endpointOut',
  'loadImage',
  'sendImage',
  'sendImagePart',
  'heldImages',
  'keepImage',
  'sendPackage',
]

describe('identity / deeds', () => {
  const machines: readonly Machine[] = [
    { peer: 'P1', name: 'ant', role: 'peer' },
    { peer: 'P2', name: 'bee', role: 'witness' },
    { peer: 'P4', name: 'dog', role: 'guest' },
  ]
  const allowed = (commonName: string, alternativeNames: string | undefined, ownNode = ''): readonly KubeletDeed[] =>
    deeds.filter(
      (deed) => refusedDeed({ commonName, alternativeNames }, deed, machines, (node) => node === ownNode) === undefined,
    )

  it('a peer may have everything, a witness packages of Shoal, a guest what ends its Pods well and the images that they name besides, and a machine that was removed nothing', () => {
    deepEqual(allowed('system:node:ant', 'URI:shoal://peer/P1'), deeds)
    deepEqual(allowed('system:node:bee', 'URI:shoal://peer/P2'), ['sendPackage'])
    deepEqual(allowed('system:node:dog', 'URI:shoal://peer/P4'), ['endpointOut', 'sendPackage'])
    deepEqual(allowed('system:node:dog', 'URI:shoal://peer/P4', 'dog'), [
      'endpointOut',
      'sendImage',
      'sendImagePart',
      'sendPackage',
    ])
    deepEqual(allowed('system:node:cat', 'URI:shoal://peer/P3'), [])
  })
  it('name and peer id must both be those of one machine', () => {
    // The second: who had the name before. The last two: what a machine serves with, and a user who is called like one.
    for (const [name, names] of [
      ['bee', 'URI:shoal://peer/P1'],
      ['ant', 'URI:shoal://peer/P0'],
      ['ant', 'URI:shoal://peer/P'],
      ['ant', 'DNS:ant, IP Address:192.0.2.1'],
      ['ant', undefined],
    ] as const) {
      deepEqual(allowed(`system:node:${name}`, names), [], `${name} ${names}`)
    }
    deepEqual(allowed('ant', 'URI:shoal://peer/P1'), [])
    equal(allowed('system:node:ant', 'DNS:ant, URI:shoal://peer/P1').length, deeds.length)
  })
  it('says why', () => {
    match(
      refusedDeed(
        { commonName: 'system:node:bee', alternativeNames: 'URI:shoal://peer/P2' },
        'exec',
        machines,
        () => true,
      ) ?? '',
      /^bee is a witness/,
    )
    match(
      refusedDeed({ commonName: 'system:node:cat', alternativeNames: undefined }, 'exec', machines, () => true) ?? '',
      /system:node:cat is of no machine that belongs/,
    )
  })

  it('only a follower passes commands on', () => {
    const all: readonly Machine[] = [...machines, { peer: 'P5', name: 'eel', role: 'guest', trusted: true }]
    const passing = all.filter(
      ({ name, peer }) =>
        refusedDeed(
          { commonName: `system:node:${name}`, alternativeNames: `URI:shoal://peer/${peer}` },
          'command',
          all,
          () => false,
        ) === undefined,
    )
    deepEqual(
      passing.map(({ name }) => name),
      ['eel'],
    )
  })
})
