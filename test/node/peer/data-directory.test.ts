// The data directory: a peer is there whole or not at all, and damage names the file.
import { strict as assert } from 'node:assert'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DataDirectory } from '../../../node/peer/data-directory.ts'
import { clusterFileDamaged, dataDirectoryEmpty, dataDirectoryTaken } from '../../../node/peer/errors.ts'
import { initCluster } from '../../../node/peer/joining/new-cluster.ts'
import { systemClock } from '../../../node/platform/clock.ts'

describe('peer / data directory', () => {
  let root: string
  before(() => { root = mkdtempSync(join(tmpdir(), 'shoal-data-')) })
  after(() => rmSync(root, { recursive: true }))

  it('keeps a founded peer, secrets for its owner only, and refuses to found another (P6)', async () => {
    const directory = new DataDirectory(join(root, 'ant'))
    assert.throws(() => directory.read(), dataDirectoryEmpty.is)
    const made = await initCluster(directory, { name: 'ant', addresses: ['/ip4/192.0.2.1/tcp/7447'], hosts: [], zone: 'east' }, systemClock())
    const read = directory.read()
    assert.equal(read.key.peerId, made.key.peerId)
    assert.deepEqual(read.file, made.file)
    assert.equal(directory.occupant(), 'ant')
    for (const secret of ['peer.key', 'first-transaction.json', 'certificates/node.key', 'certificates/serving.key']) {
      assert.equal(statSync(join(directory.path, secret)).mode & 0o077, 0, secret)
    }
    await assert.rejects(initCluster(directory, { name: 'bee', addresses: [], hosts: [], zone: '' }, systemClock()), dataDirectoryTaken.is)
    directory.firstTransactionDone()
    directory.firstTransactionDone()
    assert.equal(directory.firstTransaction(), undefined)
  })

  it('remembers that its peer has left until that peer is forgotten', async () => {
    const directory = new DataDirectory(join(root, 'gone'))
    await initCluster(directory, { name: 'gone', addresses: [], hosts: [], zone: '' }, systemClock())
    assert.equal(directory.hasLeft(), false)
    directory.markLeft()
    directory.markLeft()
    assert.equal(new DataDirectory(directory.path).hasLeft(), true)
    directory.forget()
    assert.deepEqual([directory.hasLeft(), directory.occupant()], [false, undefined])
  })

  it('keeps a state that was set aside until a whole one is in its place', () => {
    const directory = new DataDirectory(join(root, 'cat'))
    const held = (path: string): readonly string[] => (existsSync(path) ? readdirSync(path) : [])
    for (const name of ['the last', 'never whole']) {
      mkdirSync(directory.state, { recursive: true })
      writeFileSync(join(directory.state, name), '')
      directory.setStateAside()
      assert.deepEqual(held(directory.state), [])
      assert.deepEqual(held(`${directory.state}.damaged`), ['the last'])
    }
    directory.setStateAside()
    directory.dropStateAside()
    assert.deepEqual(readdirSync(directory.path), [])
  })

  it('keeps nothing of another role, also if it is written to until the next start, and knows what it may have voted (P6)', async () => {
    const directory = new DataDirectory(join(root, 'gnu'))
    await initCluster(directory, { name: 'gnu', addresses: [], hosts: [], zone: '' }, systemClock())
    const write = (): void => {
      for (const path of [directory.log, directory.state, directory.stateOf(7), `${directory.state}.damaged`, directory.incoming, directory.journal]) {
        mkdirSync(path, { recursive: true })
        writeFileSync(join(path, '1'), '')
      }
    }
    const held = (): readonly string[] => readdirSync(directory.path).filter((name) => !['certificates', 'cluster.json', 'peer.key'].includes(name))
    const { file } = directory.read()
    directory.writeClusterFile({ ...file, ran: 1, logged: 1 })
    write()
    directory.condemnState()
    directory.takeRole('guest')
    assert.deepEqual(held(), [])
    write()
    assert.equal(directory.logIsGone(), false, 'a guest has none')
    directory.dropCondemnedState()
    assert.deepEqual(held(), [])
    assert.deepEqual(directory.read().file, { ...file, role: 'guest', ran: 1, logged: 1 })
    write()
    directory.dropCondemnedState()
    assert.ok(held().includes('state'), 'what a guest keeps of the agreed table')

    directory.takeRole('peer')
    assert.deepEqual(held(), [])
    assert.equal(directory.logIsGone(), true, 'it voted before it was a guest')
    directory.writeClusterFile({ ...file, role: 'guest', ran: 1, logged: 0 })
    directory.takeRole('peer')
    assert.equal(directory.logIsGone(), false, 'it never voted')
    directory.dropCondemnedState()
    assert.deepEqual(directory.read().file, { ...file, ran: 0, logged: 0 })
  })

  it('names a damaged or missing file', async () => {
    const directory = new DataDirectory(join(root, 'bee'))
    await initCluster(directory, { name: 'bee', addresses: [], hosts: [], zone: '' }, systemClock())
    rmSync(join(directory.path, 'certificates/node.key'))
    assert.throws(() => directory.read(), (error: unknown) => clusterFileDamaged.is(error) && error.message.includes('node.key'))
    writeFileSync(join(directory.path, 'cluster.json'), '{"cluster": ')
    assert.throws(() => directory.read(), (error: unknown) => clusterFileDamaged.is(error) && error.message.includes('cluster.json'))
  })
})
