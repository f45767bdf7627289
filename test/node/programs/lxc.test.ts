// What `shoal doctor` and `shoal install` say of LXC containers. test/machines/lxc.test.ts has real ones.
import { deepEqual, equal, match } from 'node:assert/strict'
import { withPrograms } from '../../../node/control/program-findings.ts'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { lxcLines, lxcText } from '../../../node/programs/model/lxc.ts'

const nodeWith = (name: string, value: string): Node => ({
  metadata: { name, annotations: { 'shoal.dev/lxc': value } },
})

describe('programs / LXC', () => {
  it('reports each lacking setting once, with its nodes, and nothing that it does not know', () => {
    equal(lxcText({ isPrivileged: false, lacks: ['nesting', 'wireguard'] }), 'v1,nesting,wireguard')
    const said = { a: 'v1,nesting,wireguard', b: 'v1,nesting,\x1b[2J', c: 'v1', d: 'v2,overlay' }
    const nodes = Object.entries(said).map(([name, value]) => nodeWith(name, value))
    const { findings } = withPrograms({ findings: [], views: [] }, nodes, [])
    deepEqual(
      findings.map((one) => ('code' in one ? [one.code, one.topic, ...one.subjects.map(({ name }) => name)] : one)),
      [
        ['lxc-setting-missing', 'nesting', 'a', 'b'],
        ['lxc-setting-missing', 'wireguard', 'a'],
      ],
    )
  })

  it('names a setting in the terms of Proxmox and of plain LXC', () => {
    const [kind, warning = '', ...more] = lxcLines({ isPrivileged: true, lacks: ['nesting'] })
    deepEqual([kind, more], ['This machine is a privileged LXC container.', []])
    match(warning, /^warning: the LXC container .*`features: nesting=1`.*`lxc.apparmor.allow_nesting = 1`/)
  })
})
