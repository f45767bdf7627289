// When a node leaves its cluster before it is uninstalled, and what the user is told.
import { deepEqual, doesNotMatch, match, throws } from 'node:assert/strict'
import { type Plan, planUninstall, type Situation } from '../../../../node/cli/uninstalling/plan.ts'

const voters = (length: number): Situation['nodes'] => Array.from({ length }, () => ({ role: 'voter' }))
const plan = (more: Partial<Situation>): Plan =>
  planUninstall({
    nodes: voters(3),
    dataDirectory: '/var/lib/shoal',
    volumes: ['db'],
    purges: false,
    isForced: false,
    ...more,
  })
const told = (more: Partial<Situation>): string => plan(more).consequences.join(' ')

describe('cli / uninstalling / plan', () => {
  it('a node leaves if there are others, unless forced', () => {
    const situations = [{ nodes: [] }, { nodes: voters(1) }, { nodes: voters(2) }, { isForced: true }]
    deepEqual(
      situations.map((one) => plan(one).leaves),
      [false, false, true, false],
    )
  })

  it('a silent daemon needs --force, which warns of the quorum', () => {
    throws(() => plan({ nodes: undefined }), { code: 'SHOAL_CANNOT_LEAVE' })
    match(told({ nodes: undefined, isForced: true }), /may lose their quorum/)
  })

  it('warns if fewer than three voters remain', () => {
    match(told({}), /three voters/)
    doesNotMatch(told({ nodes: voters(4) }), /three voters/)
    match(
      told({ nodes: [{ role: 'leader' }, { role: 'voter' }, { role: 'voter' }, { role: 'guest' }] }),
      /three voters/,
    )
  })

  it('does not warn of the quorum if there are no other nodes', () => {
    for (const nodes of [[], voters(1)]) doesNotMatch(told({ nodes }), /quorum/)
  })

  it('names the volumes that are lost, and data that stays', () => {
    doesNotMatch(told({ nodes: voters(1) }), /DELETED/)
    match(told({ purges: true, isForced: true }), /DELETED.*: db/)
    doesNotMatch(told({ purges: true, nodes: [], volumes: [] }), /volumes/)
    doesNotMatch(told({ purges: true }), /: db/)
    match(told({ purges: true, dataDirectory: '/srv' }), /Delete \/srv yourself/)
  })
})
