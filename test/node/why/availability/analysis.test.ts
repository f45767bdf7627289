// Which machine or line takes down hosts and sites, for the layouts of `shoal bench uptime` and variations of them.
import { deepEqual, match } from 'node:assert/strict'
import type { Exposure } from '../../../../node/base/availability.ts'
import type { Member } from '../../../../node/why/availability/layout.ts'
import { comeBackSetting, copiesSetting, fencingSetting } from '../../../../node/copies/model/settings.ts'
import { analyse, database, ingress, layouts, machine, pod, service, type Stored, web } from './clusters.ts'

/** `stops: a home; failsOver: b`, with a line by the name of its site. */
function summary(exposure: Exposure | undefined): string {
  const byEffect = [...Map.groupBy(exposure?.risks ?? [], ({ effect }) => effect)]
  return byEffect
    .map(([effect, risks]) => {
      const names = risks.flatMap(({ machines, lines }) => [...machines, ...lines])
      return `${effect}: ${names.sort().join(' ')}`
    })
    .join('; ')
}

const { server, oneBox, oneHome, twoHomes, lan } = layouts
const onServer = [...web('server'), ...database('server')]
const comesBack = { [copiesSetting]: '1', [comeBackSetting]: '10m' }
const twoServers = [machine('server', 'rented'), machine('server2', 'hired'), machine('a', 'home')]
const calling = (value: string): readonly Stored[] => [
  ingress('shop.test', 'web'),
  service('web', {}),
  pod('web', 'server', { containers: [{ name: 'web', env: [{ name: 'URL', value }] }] }),
  ...database('a'),
]

type Row = readonly [title: string, members: readonly Member[], objects: readonly Stored[], is: string, says?: RegExp]

const hostRows: readonly Row[] = [
  ['one server', server, onServer, 'stops: server', /risk-entry-point[^}]*Add a public node/],
  ['with one box', oneBox, onServer, 'stops: server'],
  [
    'with two in one home',
    oneHome,
    onServer,
    'stops: server; changesStop: home',
    /risk-quorum[^}]*voters at three sites/,
  ],
  ['with two homes', twoHomes, onServer, 'stops: server'],
  ['with a box and a witness', [...oneHome.slice(0, 2), machine('witness', 'flat')], onServer, 'stops: server'],
  ['three on a LAN', lan, [...web('a'), ...database('a')], 'stops: a; failsOver: b c', /come_back_after/],
  [
    'the database at home',
    twoHomes,
    [...web('server'), ...database('a')],
    'stops: a home server',
    /risk-volume[^}]*volume move/,
  ],
  ['the web service in the only home', oneHome, web('a'), 'stops: home server; failsOver: a', /no quorum is left/],
  ['the web service in one of two homes', twoHomes, web('a'), 'stops: server; failsOver: a home', /starts elsewhere/],
  ['replicas', oneHome, web('server', 'a'), 'stops: server; failsOver: a home', /risk-replica[^}]*other replicas/],
  [
    'a fenced database',
    oneHome,
    [...web('server'), ...database('server', { [fencingSetting]: 'true' })],
    'stops: home server',
    /risk-fencing[^}]*shop\/db needs a lease/,
  ],
  [
    'a volume that comes back',
    twoServers,
    [...web('server'), ...database('server', comesBack, 'a')],
    'failsOver: server server2',
    /from a copy after 10m/,
  ],
  ['one without a copy', lan, [...web('a'), ...database('a', comesBack)], 'stops: a; failsOver: b c', /Keep a copy/],
  [
    'one with its copy behind the same line',
    [...twoServers, machine('b', 'home', { votes: false })],
    [...web('server'), ...database('a', comesBack, 'b')],
    'stops: home; failsOver: a server server2',
  ],
  [
    'one on the only public node',
    oneHome,
    [...web('server'), ...database('server', comesBack, 'a')],
    'stops: home server',
    /behind one line do not take over/,
  ],
  [
    'a Pod that only one machine may run',
    lan,
    [...web(), pod('web', 'a', { nodeSelector: { 'kubernetes.io/hostname': 'a' } })],
    'stops: a; failsOver: b c',
  ],
  [
    'a Pod that is never evicted',
    lan,
    [...web(), pod('web', 'a', { tolerations: [{ operator: 'Exists' }] })],
    'stops: a; failsOver: b c',
    /is not replaced/,
  ],
  [
    'a voter that is dead already',
    twoHomes.with(2, machine('b', 'flat', { isAlive: false })),
    onServer,
    'stops: server; changesStop: a home',
    /Bring back or replace b/,
  ],
  ['a Service that a variable names', twoHomes, calling('sql://me:pw@db.shop.svc:5432/x'), 'stops: a home server'],
  ['a Service that nothing names', twoHomes, calling('db://db@example.org/db'), 'stops: server'],
  ['a backend without Pods', server, web(), 'stops: server', /shop\/web has no running Pod/],
]

const siteRows: readonly (readonly [keyof typeof layouts, { readonly [site: string]: string }])[] = [
  ['server', { rented: 'stops: server' }],
  ['oneBox', { rented: 'stops: server', home: 'stops: a home; changesStop: server' }],
  ['oneHome', { rented: 'stops: server; changesStop: home', home: 'stops: home' }],
  ['twoHomes', { rented: 'stops: server', home: 'stops: a home', flat: 'stops: b flat' }],
  ['lan', { home: '' }],
]

describe('why / availability / analysis', () => {
  for (const [title, members, objects, wanted, says] of hostRows) {
    it(`a host: ${title}`, () => {
      const { hosts } = analyse(members, objects)
      deepEqual(hosts.map(summary), [wanted])
      if (says !== undefined) match(JSON.stringify(hosts), says)
    })
  }

  for (const [layout, wanted] of siteRows) {
    it(`the sites of ${layout}`, () => {
      const { sites } = analyse(layouts[layout], [])
      deepEqual(Object.fromEntries(sites.map((site) => [site.names.join(), summary(site)])), wanted)
    })
  }

  it('homes that need a relay lose their quorum with it', () => {
    const { sites } = analyse(twoHomes, [], [{ between: ['a', 'b'], kind: 'relay', via: 'server', mtu: 1280 }])
    const home = sites.find(({ names }) => names.includes('home'))
    deepEqual(summary(home), 'stops: a home; changesStop: server')
    match(JSON.stringify(home), /forward 7447/)
  })

  it('follows the routes of Gateways, and joins hosts with the same risks', () => {
    const metadata = { namespace: 'shop', name: 'gate' }
    const listeners = [
      { name: 'http', port: 80, protocol: 'HTTP' },
      { name: 'tcp', port: 5432, protocol: 'TCP' },
    ]
    const rules = [{ backendRefs: [{ name: 'web' }] }]
    const at = (sectionName: string) => ({ rules, parentRefs: [{ name: 'gate', sectionName }] })
    const { hosts } = analyse(twoHomes, [
      ...web('server'),
      ...database('a'),
      { kind: 'Gateway', metadata, spec: { listeners } },
      { kind: 'HTTPRoute', metadata, spec: { ...at('http'), hostnames: ['api.test'] } },
      { kind: 'TCPRoute', metadata, spec: at('tcp') },
    ])
    deepEqual(
      hosts.map(({ names }) => names),
      [['*:5432/TCP', 'api.test', 'shop.test']],
    )
    deepEqual(hosts.map(summary), ['stops: a home server'])
  })
})
