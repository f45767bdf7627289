// What doctor says of the tunnel, and the steps of a move onto it.
import { deepEqual, equal, match } from 'node:assert/strict'
import { type MoveInput, type Mover, planMove, type TunnelMode } from '../../../node/tunnel/move.ts'
import { fitted, pathsReport, readView, type Said, tunnelFindings, worthAsking } from '../../../node/tunnel/report.ts'
import type { PathView } from '../../../node/tunnel/types.ts'
import type { NatKind, PathKind } from '../../../protocol/paths/types.ts'

const path = (to: string, kind: PathKind, more: Partial<PathView> = {}): PathView => ({ to, kind, mtu: 1420, ...more })
const said = (name: string, host: string, nat: NatKind, ...paths: PathView[]): Said => ({
  name,
  endpoints: [{ host, port: 7447 }],
  view: { nat, isMapped: false, paths },
})
const texts = (machines: readonly Said[]) =>
  tunnelFindings('a', machines)
    .map(({ level, text }) => `${level}: ${text}`)
    .join('\n')

describe('tunnel / report', () => {
  it('has each pair once, with the worse of what its ends say', () => {
    const { pairs } = pathsReport([
      said('a', '192.0.2.1', 'none', path('b', 'direct', { roundTripMs: 3 })),
      said('b', '10.0.0.1', 'port-keeping', path('a', 'none', { mtu: 1280 })),
    ])
    deepEqual(pairs, [{ between: ['a', 'b'], kind: 'none', mtu: 1280 }])
  })

  it("a hub's many paths are cut to fit into an answer, and the worst stay", () => {
    const paths = [
      ...Array.from({ length: 1_000 }, (_, at) => path(`${'m'.repeat(50)}${at}`, 'direct')),
      path('lost', 'none'),
    ]
    const view = fitted({ nat: 'none', isMapped: false, paths })
    deepEqual([JSON.stringify(view).length < 64_000, view.paths[0]?.to], [true, 'lost'])
  })

  it('so is what a program has said of thousands of routes', () => {
    const view = fitted({
      nat: 'none',
      isMapped: false,
      paths: [path('b', 'direct')],
      trouble: 'Cannot find device\n'.repeat(4_000),
    })
    deepEqual(
      [JSON.stringify(view).length < 64_000, view.paths.length, view.trouble?.startsWith('Cannot find device')],
      [true, 1, true],
    )
  })

  it('all machines of a small cluster are asked, and of a large one those with a path, the worst for sure', () => {
    const machines = Array.from({ length: 1_000 }, (_, at) => ({ name: `m${at}` }))
    const asked = (...paths: readonly PathView[]) =>
      worthAsking('m0', { nat: 'none', isMapped: false, paths }, machines).map(({ name }) => name)
    equal(worthAsking('m0', undefined, machines.slice(0, 50)).length, 50)
    deepEqual(asked(path('m7', 'direct')), ['m0', 'm7'])
    const ofHub = asked(...machines.slice(1).map(({ name }) => path(name, name === 'm999' ? 'none' : 'direct')))
    deepEqual([ofHub.length, ofHub.at(-1)], [50, 'm999'])
  })

  it('says nothing of direct paths', () =>
    equal(
      texts([
        said('a', '192.0.2.1', 'none', path('b', 'direct')),
        said('b', '10.0.0.1', 'symmetric', path('a', 'direct')),
      ]),
      '',
    ))

  it('names the UDP port of the public machine if nobody reaches it', () => {
    match(
      texts([said('a', '192.0.2.1', 'none', path('b', 'tcp')), said('b', '10.0.0.1', 'udp-blocked', path('a', 'tcp'))]),
      /^warning: b reaches a over TCP.*UDP port 7447 of a is closed/,
    )
  })

  it('names a path that is too narrow for IPv6, and a device that is not set up', () => {
    const [a, b] = [said('a', '192.0.2.1', 'none', path('b', 'direct', { mtu: 1184 })), said('b', '10.0.0.1', 'none')]
    match(texts([a, b]), /^warning: the path between a and b has an MTU below 1340 bytes/)
    match(
      texts([{ ...b, view: { nat: 'none', isMapped: false, paths: [], trouble: 'wg is missing' } }]),
      /^broken: the tunnel of b is not set up: wg is missing$/,
    )
  })

  it('tells of a machine that is off once, not for each pair', () => {
    const machines = [
      said('a', '10.0.0.1', 'unknown', path('c', 'none')),
      said('b', '10.0.0.2', 'unknown', path('c', 'none')),
      { name: 'c', endpoints: [], view: undefined },
    ]
    match(
      texts(machines),
      /^broken: there is no path between a and c\. If both are on, neither has a public address[^\n]*$/,
    )
  })

  it("takes from another machine's answer only known names and kinds, and no control characters", () => {
    const paths = [
      path('b', 'relay', { via: '\u001b[2J' }),
      path('stranger', 'lan'),
      { to: 'a', kind: 'teleport' },
      null,
    ]
    deepEqual(readView({ nat: 'none', paths, trouble: 'a\u001b[2J' }, new Set(['a', 'b', 'c', 'd'])), {
      nat: 'none',
      isMapped: false,
      paths: [path('b', 'relay')],
      trouble: 'a [2J',
    })
    for (const value of [undefined, 3, { nat: 'x', paths: [] }, { nat: 'none' }])
      equal(readView(value, new Set()), undefined)
  })
})

describe('tunnel / move', () => {
  const names = ['a', 'b']
  function mover(name: string, mode: TunnelMode, more: Partial<Mover> = {}): Mover {
    const stage = { none: { stage: 'planned' as const }, beside: { stage: 'beside' as const }, inside: {} }[mode]
    const view = { nat: 'unknown' as const, isMapped: false, paths: names.map((to) => path(to, 'lan')) }
    return { name, place: { address: '', key: '', ...stage }, runs: mode, view, isNodeRight: true, ...more }
  }
  const step = (movers: readonly Mover[], more: Partial<MoveInput> = {}) =>
    Object.values(
      planMove({ to: 'wireguard', overlay: 'vxlan', hasRange: true, movers, passedOver: [], ...more }),
    ).join(' ')

  it('all run the tunnel before the first moves into it', () => {
    const modes = [
      ['none', 'none'],
      ['beside', 'none'],
      ['beside', 'beside'],
      ['inside', 'beside'],
      ['inside', 'inside'],
    ] as const
    deepEqual(
      modes.map(([a, b]) => step([mover('a', a), mover('b', b)])),
      ['stage a beside', 'stage b beside', 'stage a ', 'stage b ', 'overlay wireguard'],
    )
    deepEqual([step([], { hasRange: false }), step([], { overlay: 'wireguard' })], ['plan', 'done'])
  })

  it('waits for a daemon, its Node and its paths', () => {
    const withB = (more: Partial<Mover>) => step([mover('a', 'beside'), mover('b', 'beside', more)])
    match(withB({ runs: 'none' }), /^wait b its daemon has not restarted/)
    match(withB({ isNodeRight: false }), /^wait b its Node/)
    match(
      withB({ view: { nat: 'unknown', isMapped: false, paths: [path('a', 'none')] } }),
      /^wait b it has no path to a/,
    )
  })

  it('on the way back nobody waits for the machine that failed', () => {
    const movers = [mover('a', 'inside'), mover('b', 'inside', { runs: undefined })]
    deepEqual(
      [step(movers, { to: 'vxlan' }), step(movers, { to: 'vxlan', passedOver: ['b'] })],
      ['wait b its daemon does not respond', 'stage b beside'],
    )
  })

  it('a cluster behind NAT does not leave the tunnel', () => {
    const behind = mover('b', 'inside', {
      view: { nat: 'port-keeping', isMapped: false, paths: [path('a', 'direct')] },
    })
    match(step([mover('a', 'inside'), behind], { to: 'vxlan', overlay: 'wireguard' }), /^refuse VXLAN needs/)
  })
})
