// Files that cannot be written leave the last ones as they were, all of them, and are written later.
import { strict as assert } from 'node:assert'
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { DataDirectory } from '../../../../node/peer/data-directory.ts'
import { initCluster } from '../../../../node/peer/joining/new-cluster.ts'
import { OwnIdentity } from '../../../../node/peer/keys/own-identity.ts'
import { systemClock } from '../../../../node/platform/clock.ts'

describe('peer / own identity', () => {
  let root: string
  before(() => { root = mkdtempSync(join(tmpdir(), 'shoal-own-files-')) })
  after(() => rmSync(root, { recursive: true }))

  it('after a power cut between any two renames, all certificates and keys are old or all are new', async () => {
    const directory = new DataDirectory(join(root, 'bee'))
    const { authority, node, serving } = await initCluster(directory, { name: 'bee', addresses: [], hosts: [], zone: '' }, systemClock())
    const pair = { certificate: 'new', privateKey: 'new' }
    const files = ['replacing', 'authority.crt', 'node.key', 'node.crt', 'serving.key', 'serving.crt'].map((name) => join(directory.path, 'certificates', name))
    for (let renamed = 0; renamed <= files.length; renamed++) {
      directory.writeCertificates({ authority, node, serving })
      for (const file of files) writeFileSync(`${file}.part`, 'new')
      for (const file of files.slice(0, renamed)) renameSync(`${file}.part`, file)
      const found = directory.read()
      assert.deepEqual([found.authority, found.node, found.serving], renamed === 0 ? [authority, node, serving] : ['new', pair, pair])
    }
  })

  it('a late task of a peer that has stopped does not overwrite the cluster file', async () => {
    const directory = new DataDirectory(join(root, 'late'))
    await initCluster(directory, { name: 'ant', addresses: [], hosts: [], zone: '' }, systemClock())
    const identity = new OwnIdentity({ directory, logger: silentLogger }, () => true)
    identity.note({ incarnation: 7 })
    assert.equal(directory.read().file.incarnation, 1)
  })

  it('a certificate that cannot be written leaves the pairs as they were, until it can', async () => {
    const directory = new DataDirectory(join(root, 'ant'))
    const before = await initCluster(directory, { name: 'ant', addresses: [], hosts: [], zone: '' }, systemClock())
    const after = { node: { certificate: 'new', privateKey: 'new' }, serving: { certificate: 'new', privateKey: 'new' } }
    let warnings = 0
    const logger = { ...silentLogger, warn: () => { warnings++ } }
    const identity = new OwnIdentity({ directory, logger }, () => false)
    // Nobody can write where a folder is, as on a full disk.
    const inTheWay = join(directory.path, 'certificates/serving.crt.part')
    mkdirSync(inTheWay)
    identity.renew(after)
    identity.writeAgain()
    assert.deepEqual(identity.now.node, after.node)
    assert.deepEqual([directory.read().node, directory.read().serving], [before.node, before.serving])
    assert.equal(warnings, 1)
    rmSync(inTheWay, { recursive: true })
    identity.writeAgain()
    assert.deepEqual([directory.read().node, directory.read().serving], [after.node, after.serving])
  })
})
