// The lines in which an administrator fixes who may reach a project, and the entrances that they are compared with.
import { deepEqual } from 'node:assert/strict'
import { entrancesOf, entrancesOfGrant, isAllowLine, linesIn } from '../../../../node/objects/team/fixed-allow.ts'

describe('objects / team / allow lines', () => {
  it('takes a port, a path or an entrance without a number, with clients that it can read', () => {
    const good = ['5432=site', '53/udp=192.0.2.0/24,site', 'shop.example.org/admin=site', 'node-ports=all']
    const bad = ['5432=', '5432=site,nobody', 'door=site', '5432/icmp=site', '5432']
    deepEqual([...good, ...bad].filter(isAllowLine), good)
    deepEqual(linesIn('a\n\nb\n'), ['a', 'b'])
  })

  it('takes a rule without paths for its whole host', () => {
    const ingresses = { group: 'networking.k8s.io', resource: 'ingresses', needsOf: () => [] }
    const entrances = entrancesOf(ingresses, { spec: { rules: [{ host: 'shop.example.org' }] } })
    deepEqual(entrances, [{ name: 'shop.example.org/*', clients: ['all'] }])
  })

  it('counts a granted port as open to everybody, and neither one on loopback nor a folder', () => {
    const grants = ['port=8080', 'host-network', 'port=127.0.0.1:81', 'path=/srv']
    deepEqual(
      grants.flatMap(entrancesOfGrant).map(({ name }) => name),
      ['8080', 'host-network'],
    )
  })
})
