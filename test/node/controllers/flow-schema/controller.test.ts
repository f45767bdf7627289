// A flow schema says whether its priority level is there, and takes that back when it comes or goes.
import { deepEqual } from 'node:assert/strict'
import type { FlowSchema } from '../../../../node/objects/generated/flowcontrol-v1.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'

const root = '/apis/flowcontrol.apiserver.k8s.io/v1'

describe('controllers / flow schema', () => {
  it('adds the defaults with the first schema, and again when they are deleted', async () => {
    const plane = new ControlPlane()
    const defaults = [`${root}/flowschemas/catch-all`, `${root}/prioritylevelconfigurations/exempt`]
    const existing = (): readonly string[] => defaults.filter((path) => plane.api.get(path) !== undefined)
    await plane.start()
    deepEqual(existing(), [])
    const own: FlowSchema = { metadata: { name: 'probes' }, spec: { priorityLevelConfiguration: { name: 'exempt' } } }
    plane.api.put(`${root}/flowschemas`, own)
    await plane.run()
    deepEqual(existing(), defaults)
    for (const path of defaults) {
      plane.api.remove(path)
      await plane.run()
      deepEqual(existing(), defaults)
    }
    await plane.stop()
  })

  it('dangles until its level is there, and again when it is gone', async () => {
    const plane = new ControlPlane()
    const dangling = (): unknown => plane.api.get<FlowSchema>(`${root}/flowschemas/team`)?.status?.conditions?.map(({ type, status, reason }) => [type, status, reason])
    plane.api.put(`${root}/flowschemas`, { metadata: { name: 'team' }, spec: { priorityLevelConfiguration: { name: 'low' } } } as never)
    await plane.start()
    deepEqual(dangling(), [['Dangling', 'True', 'NotFound']])
    plane.api.put(`${root}/prioritylevelconfigurations`, { metadata: { name: 'low' }, spec: { type: 'Exempt' } } as never)
    await plane.run()
    deepEqual(dangling(), [['Dangling', 'False', 'Found']])
    plane.api.remove(`${root}/prioritylevelconfigurations/low`)
    await plane.run()
    deepEqual(dangling(), [['Dangling', 'True', 'NotFound']])
    await plane.stop()
  })
})
