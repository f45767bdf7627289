// What the API learns of storage drivers as they come and go. Needs no root.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { CSINode } from '../../../../../node/objects/generated/storage-v1.ts'
import { CsiBench } from '../../../../support/csi/bench.ts'
import { CsiDriver } from '../../../../support/csi/driver.ts'
import { eventually } from '../../../../support/eventually.ts'

const path = '/apis/storage.k8s.io/v1/csinodes/n1'

describe('kubelet / volumes / csi / drivers', () => {
  let bench: CsiBench
  afterEach(() => bench.stop())
  const entries = (): CSINode['spec']['drivers'] | undefined => bench.api.get<CSINode>(path)?.spec.drivers

  it('are in the CSINode and the Node while they serve, with their limits and where the machine is', async () => {
    bench = await CsiBench.start({ volumesMost: 16, topology: { 'test.csi/zone': 'east' } })
    deepEqual(entries(), [
      { name: 'test.csi', nodeID: 'node-1', topologyKeys: ['test.csi/zone'], allocatable: { count: 16 } },
    ])
    const { metadata } = bench.node ?? {}
    deepEqual(
      [metadata?.labels?.['test.csi/zone'], metadata?.annotations?.['csi.volume.kubernetes.io/nodeid']],
      ['east', '{"test.csi":"node-1"}'],
    )
    equal(bench.api.get<CSINode>(path)?.metadata.ownerReferences?.[0]?.uid, metadata?.uid)
    bench.driver.stop()
    await eventually('its entry is gone', () => entries()?.length === 0)
    equal(bench.node?.metadata.annotations?.['csi.volume.kubernetes.io/nodeid'], undefined)
  })

  it('are asked again and again how many volumes fit, if they have declared a period', async () => {
    bench = await CsiBench.start({}, { nodeAllocatableUpdatePeriodSeconds: 0.01 })
    bench.driver.volumesMost = 5
    await eventually('the CSINode has the new limit', () => entries()?.[0]?.allocatable?.count === 5)
  })

  it('get a new entry when they call the machine otherwise, since the API lets none change so', async () => {
    bench = await CsiBench.start()
    bench.api.change(path, (node: CSINode) => ({
      ...node,
      spec: { drivers: [{ name: 'test.csi', nodeID: 'earlier' }] },
    }))
    const before = bench.api.writes.length
    await bench.restart()
    await eventually('the entry is the new one', () => entries()?.[0]?.nodeID === 'node-1')
    equal(bench.api.writes.slice(before).filter((write) => write.includes('csinodes')).length, 2)
  })

  it('keep their entries while the daemon restarts, and get new ones with a new Node', async () => {
    bench = await CsiBench.start()
    bench.api.put('/apis/storage.k8s.io/v1/csinodes', { metadata: { name: 'other' }, spec: { drivers: [] } } as never)
    const writes = bench.api.writes.length
    await bench.restart()
    deepEqual(bench.api.writes.slice(writes), [])
    bench.api.remove('/api/v1/nodes/n1')
    bench.api.put('/api/v1/nodes', { metadata: { name: 'n1' }, status: {} } as never)
    await bench.storage.look()
    await eventually(
      'the CSINode belongs to the new Node',
      () => bench.api.get<CSINode>(path)?.metadata.ownerReferences?.[0]?.uid === bench.node?.metadata.uid,
    )
    deepEqual(
      entries()?.map(({ name }) => name),
      ['test.csi'],
    )
  })

  it('are refused if they speak another version, or say that the machine is where it is not', async () => {
    bench = await CsiBench.start({ topology: { zone: 'east' } })
    const refused = async (options: object): Promise<string> => {
      const driver = await CsiDriver.start({
        name: 'bad.csi',
        nodeId: 'x',
        data: `${bench.folder}/bad`,
        socket: `${bench.folder}/bad.sock`,
        registration: `${bench.folder}/kubelet/plugins_registry/bad.sock`,
        ...options,
      })
      const heard = await eventually('it is refused', () => driver.refusal)
      driver.stop()
      return heard
    }
    match(
      await refused({ versions: ['0.3.0'] }),
      /bad\.csi is not registered: it supports CSI 0\.3\.0, but this kubelet needs 1\.x/,
    )
    match(await refused({ topology: { zone: 'west' } }), /in zone=west, but the Node's label says east/)
    match(await refused({ nodeId: '' }), /did not report a node ID/)
    deepEqual(
      entries()?.map(({ name }) => name),
      ['test.csi'],
    )
  })
})
