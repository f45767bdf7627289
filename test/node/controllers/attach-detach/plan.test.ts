// What is attached to a Node, detached from it and told of it, one rule at a time.
import { deepEqual, equal } from 'node:assert/strict'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import type { VolumeAttachment } from '../../../../node/objects/generated/storage-v1.ts'
import {
  type AttachView,
  type Holder,
  planAttachments,
  type WantedVolume,
} from '../../../../node/controllers/attach-detach/plan.ts'
import { attachedName, attachmentName } from '../../../../node/objects/volumes/attachments.ts'
import { makeUser, makeVolume } from '../../../support/volumes/volume-fixtures.ts'

const csi = { driver: 'disk.example.com', volumeHandle: 'h1' }
const [id, name] = [attachmentName(csi, 'n1'), attachedName(csi)]
const volume = makeVolume('pv', { csi })
const wanted: WantedVolume = { volume, csi, pods: [makeUser('data', 'n1')] }
const attachment = (status?: VolumeAttachment['status'], metadata: object = {}): VolumeAttachment => ({
  metadata: { name: id, ...metadata },
  spec: { attacher: csi.driver, nodeName: 'n1', source: { persistentVolumeName: 'pv' } },
  status,
})
const node = (attached: readonly string[] = [], used: readonly string[] = []): Node => ({
  metadata: { name: 'n1' },
  status: { volumesAttached: attached.map((one) => ({ name: one, devicePath: '' })), volumesInUse: used },
})
const view = (more: Partial<AttachView>, own?: VolumeAttachment): AttachView => ({
  nodeName: 'n1',
  node: node(),
  isOver: false,
  wanted: [],
  attachments: new Map(own === undefined ? [] : [[id, own]]),
  holders: () => [],
  ...more,
})
const plan = (
  more: Partial<AttachView>,
  own?: VolumeAttachment,
): {
  listed: readonly string[] | undefined
  attach: number
  detach: number
  isHeldBack: boolean
  told: readonly string[]
} => {
  const { listed, attach, detach, isHeldBack, tell } = planAttachments(view(more, own))
  return {
    listed: listed?.map((one) => one.name),
    attach: attach.length,
    detach: detach.length,
    isHeldBack,
    told: tell.map(({ message }) => message),
  }
}
const nothing = { listed: undefined, attach: 0, detach: 0, isHeldBack: false, told: [] }
const elsewhere =
  (more: Partial<Holder> = {}): (() => readonly Holder[]) =>
  () => [{ nodeName: 'n2', attachment: attachment(), pods: [], ...more }]

describe('controllers / attach detach / plan', () => {
  it('asks the attacher for what a Pod needs, and lists it once it is attached', () => {
    const [made] = planAttachments(view({ wanted: [wanted] })).attach
    deepEqual({ ...made, status: undefined }, attachment())
    deepEqual(plan({ wanted: [wanted] }, attachment({ attached: false })), nothing)
    deepEqual(plan({ wanted: [wanted] }, attachment({ attached: true })), {
      ...nothing,
      listed: [name],
      told: ['AttachVolume.Attach succeeded for volume "pv" '],
    })
    deepEqual(plan({ wanted: [wanted], node: node([name], [name]) }, attachment({ attached: true })), nothing)
  })

  it('detaches what no Pod needs, but not before the Node has stopped to use it', () => {
    deepEqual(plan({ node: node([name], [name]) }, attachment({ attached: true })), { ...nothing, isHeldBack: true })
    deepEqual(plan({ node: node([name]) }, attachment({ attached: true })), { ...nothing, listed: [], detach: 1 })
    deepEqual(plan({}, attachment({ attached: true }, { deletionTimestamp: 'x' })), nothing)
  })

  it('what a Node uses whose lease is over counts no more, nor does a Node that is missing', () => {
    deepEqual(plan({ node: node([name], [name]), isOver: true }, attachment({ attached: true })), {
      ...nothing,
      listed: [],
      detach: 1,
    })
    deepEqual(plan({ node: undefined }, attachment({ attached: true })), { ...nothing, isHeldBack: true })
    deepEqual(plan({ node: undefined, isOver: true }, attachment({ attached: true })), { ...nothing, detach: 1 })
  })

  it('a volume that is being detached is taken from the list and waited for', () => {
    deepEqual(
      plan({ wanted: [wanted], node: node([name]) }, attachment({ attached: true }, { deletionTimestamp: 'x' })),
      { ...nothing, listed: [] },
    )
  })

  it('a volume with one writer is on one Node at a time', () => {
    const used = 'Multi-Attach error for volume "pv" Volume is already used by pod(s) web'
    const exclusive = `Multi-Attach error for volume "pv" Volume is already exclusively attached to one node and can't be attached to another`
    deepEqual(plan({ wanted: [wanted], holders: elsewhere({ pods: ['web'] }) }), { ...nothing, told: [used] })
    deepEqual(plan({ wanted: [wanted], holders: elsewhere() }), { ...nothing, told: [exclusive] })
    deepEqual(plan({ wanted: [wanted], holders: elsewhere({ attachment: undefined }) }), {
      ...nothing,
      told: [exclusive],
    })
    const shared = { ...wanted, volume: makeVolume('pv', { csi, accessModes: ['ReadWriteMany'] }) }
    equal(plan({ wanted: [shared], holders: elsewhere() }).attach, 1)
  })

  it('that another Node is just letting go of it is no news, unless it cannot', () => {
    const ending = { deletionTimestamp: 'x' }
    deepEqual(
      plan({ wanted: [wanted], holders: elsewhere({ attachment: attachment({ attached: true }, ending) }) }),
      nothing,
    )
    const refused = attachment({ attached: true, detachError: { message: 'busy' } }, ending)
    equal(
      plan({ wanted: [wanted], holders: elsewhere({ attachment: refused }) }).told[0]?.endsWith(
        'attached to another: busy',
      ),
      true,
    )
  })

  it("the attacher's error is told, and what others have listed stays", () => {
    const error = attachment({ attached: false, attachError: { message: 'rpc error: no such disk' } })
    deepEqual(plan({ wanted: [wanted], node: node(['kubernetes.io/iscsi/x']) }, error), {
      ...nothing,
      told: ['AttachVolume.Attach failed for volume "pv" : rpc error: no such disk'],
    })
  })
})
