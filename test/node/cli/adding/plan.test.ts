// What `shoal add` decides from what the machines say: the cluster, the steps that are left, names, addresses, and
// refusals.
import { deepEqual, equal, throws } from 'node:assert/strict'
import type { Route } from '../../../../node/cli/adding/destination.ts'
import { differentClusters, machineUnfit, nameInUse, nobodyInvites } from '../../../../node/cli/adding/errors.ts'
import { type Found, type Plan, planAdd, type Situation } from '../../../../node/cli/adding/plan.ts'
import type { Survey } from '../../../../node/cli/adding/survey.ts'
import { badArgument } from '../../../../node/cli/errors.ts'

function fresh(host: string, survey: Partial<Survey> = {}): Found {
  const debian = { system: 'debian', like: [], release: '12', architecture: 'amd64', hasSystemd: true }
  const withoutShoal = {
    configuredName: '',
    configuredAddress: '',
    installedBuild: '',
    receivedBuilds: [],
    isWaiting: false,
    membership: undefined,
  }
  return {
    host,
    route: { hostName: host, port: 22, isProxied: false },
    resolved: ['192.168.1.2'],
    survey: { ...debian, ...withoutShoal, hostName: host, identity: host, addresses: ['192.168.1.2'], ...survey },
  }
}

const member = (host: string, cluster: string, isFullPeer = true, hasTunnel = true): Found =>
  fresh(host, { membership: { cluster, name: host, isFullPeer, hasTunnel, names: [host, 'debian'] } })

const plan = (hosts: readonly Found[], rest: Partial<Situation> = {}): Plan =>
  planAdd({ hosts, via: undefined, local: undefined, build: 'new', asGuests: false, initFlags: [], ...rest })

describe('cli / adding / plan / the cluster', () => {
  it('is made by the first host if there is none', () =>
    equal(plan([fresh('a'), fresh('b')], { local: fresh('here') }).inviter, 'a'))

  it('is that of a host, which is left as it is, whatever this machine belongs to', () => {
    const { inviter, members, newcomers } = plan([fresh('a'), member('b', 'one')], { local: member('here', 'two') })
    deepEqual([inviter, members, newcomers.map(({ host }) => host)], ['b', [{ host: 'b', name: 'b' }], ['a']])
  })

  it('is that of --via, or of this machine', () => {
    equal(plan([fresh('a')], { via: member('v', 'one') }).inviter, 'v')
    equal(plan([fresh('a'), member('g', 'one', false)], { local: member('here', 'one') }).inviter, 'here')
  })

  it('is that of the kubeconfig, whose names are taken and to which all members belong', () => {
    const known = { host: 'context', membership: { cluster: 'one', names: ['a'], hasTunnel: true } }
    const { inviter, newcomers } = plan([fresh('a'), member('b', 'one')], { known })
    deepEqual([inviter, newcomers.map(({ name }) => name)], ['context', ['a-2']])
    throws(() => plan([member('b', 'two')], { known }), differentClusters.is)
    throws(() => plan([fresh('a')], { known, initFlags: ['--overlay', 'vxlan'] }), badArgument.is)
  })

  it('is one', () => {
    throws(() => plan([member('a', 'one'), member('b', 'two')]), differentClusters.is)
    throws(() => plan([member('a', 'one')], { via: member('v', 'two') }), differentClusters.is)
    throws(() => plan([member('g', 'one', false)], { local: member('here', 'two') }), differentClusters.is)
  })

  it('needs a full peer, and is never made by a guest', () => {
    throws(() => plan([fresh('a')], { via: fresh('v') }), nobodyInvites.is)
    throws(() => plan([fresh('a'), member('g', 'one', false)]), nobodyInvites.is)
    throws(() => plan([fresh('a')], { asGuests: true }), nobodyInvites.is)
  })

  it('takes flags of init only if the first host makes it, or may have made it', () => {
    const initFlags = ['--overlay', 'vxlan']
    equal(plan([fresh('a')], { initFlags }).inviter, 'a')
    equal(plan([member('a', 'one'), fresh('b')], { initFlags }).inviter, 'a')
    throws(() => plan([fresh('a')], { initFlags, via: member('v', 'one') }), badArgument.is)
  })
})

describe('cli / adding / plan / a machine', () => {
  const left = (survey: Partial<Survey>): readonly boolean[] =>
    plan([fresh('a', survey)]).newcomers.flatMap((one) => [one.needsArchive, one.needsInstall])

  it('gets only the steps that it lacks', () => {
    deepEqual(left({}), [true, true])
    deepEqual(left({ receivedBuilds: ['part'] }), [true, true])
    deepEqual(left({ receivedBuilds: ['new'] }), [false, true])
    deepEqual(left({ installedBuild: 'new' }), [false, true])
    deepEqual(left({ installedBuild: 'new', isWaiting: true }), [false, false])
    deepEqual(left({ installedBuild: 'old', isWaiting: true }), [true, true])
  })

  it('may have any recent system of the family, and either processor', () => {
    const systems = [
      { system: 'ubuntu', release: '22.04' },
      { release: '' },
      { system: 'linuxmint', like: ['ubuntu'], release: '6', architecture: 'arm64' },
    ]
    deepEqual(
      plan(systems.map((survey, i) => fresh(`m${i}`, survey))).newcomers.map(({ processor }) => processor),
      ['x64', 'x64', 'arm64'],
    )
  })

  it('is refused if Shoal does not run there', () => {
    const unfit = [
      { system: 'fedora' },
      { release: '11' },
      { system: 'ubuntu', release: '20.04' },
      { hasSystemd: false },
      { architecture: 'armhf' },
    ]
    for (const survey of unfit) throws(() => plan([fresh('a'), fresh('b', survey)]), machineUnfit.is)
  })

  it('is named once', () => throws(() => plan([fresh('a'), fresh('b', { identity: 'a' })]), badArgument.is))
})

describe('cli / adding / plan / names', () => {
  const named = (hostNames: readonly string[], rest: Partial<Situation> = {}): readonly string[] =>
    plan(
      hostNames.map((hostName, i) => fresh(`m${i}`, { hostName })),
      rest,
    ).newcomers.map(({ name }) => name)

  it('are distinct, and a host name is kept where it can be', () => {
    deepEqual(named(['debian', 'Debian', 'debian-2']), ['debian', 'debian-3', 'debian-2'])
    deepEqual(named(['debian'], { via: member('v', 'one') }), ['debian-2'])
    deepEqual(named(['shoal'], { via: member('v', 'one'), asGuests: true }), ['shoal-2'])
  })

  it('are DNS names', () =>
    deepEqual(named(['My_Pi.', '(none)', '', 'x'.repeat(64)]), ['my-pi', 'none', 'machine', 'x'.repeat(58)]))

  it('are written only where the daemon would take another, and only once', () => {
    const hosts = [
      fresh('a', { hostName: 'pi' }),
      fresh('b', { hostName: 'pi' }),
      fresh('c', { hostName: 'pi', configuredName: 'pi-2' }),
    ]
    deepEqual(
      plan(hosts).newcomers.map(({ options }) => options),
      [[], ['SHOAL_NAME=pi-3'], []],
    )
  })

  it('that somebody has set are not changed', () =>
    throws(() => plan([member('a', 'one'), fresh('b', { configuredName: 'a' })]), nameInUse.is))
})

describe('cli / adding / plan / the address', () => {
  const optionsOf = (
    resolved: readonly string[],
    route: Partial<Route> = {},
    survey: Partial<Survey> = {},
  ): readonly string[] => {
    const found = {
      ...fresh('a', survey),
      resolved,
      route: { hostName: 'a.example.org', port: 22, isProxied: false, ...route },
    }
    return plan([found]).newcomers.flatMap(({ options }) => options)
  }

  it('is the host of ssh behind a 1:1 NAT', () =>
    deepEqual(optionsOf(['203.0.113.7']), ['SHOAL_ADDRESS=a.example.org']))

  it('is left to the machine if it has that address, or one is set', () => {
    deepEqual(optionsOf(['203.0.113.7'], {}, { addresses: ['203.0.113.7'] }), [])
    deepEqual(optionsOf(['203.0.113.7'], {}, { configuredAddress: '10.0.0.2' }), [])
  })

  it('is left to the machine in a cluster with VXLAN, new or not', () => {
    const counted = (rest: Partial<Situation>): number | undefined =>
      plan([{ ...fresh('a'), resolved: ['203.0.113.7'] }], rest).newcomers[0]?.options.length
    equal(counted({ via: member('v', 'one') }), 1)
    equal(counted({ via: member('v', 'one', true, false) }), 0)
    equal(counted({ initFlags: ['--overlay', 'vxlan'] }), 0)
  })

  it('is left to the machine if in doubt', () => {
    for (const resolved of [[], ['10.1.1.1'], ['100.64.0.9'], ['127.0.0.1'], ['203.0.113.7', '10.1.1.1']])
      deepEqual(optionsOf(resolved), [])
    deepEqual(optionsOf(['203.0.113.7'], { port: 2222 }), [])
    deepEqual(optionsOf(['203.0.113.7'], { isProxied: true }), [])
  })
})
