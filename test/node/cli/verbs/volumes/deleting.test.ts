// `shoal volume delete` deletes only what it has named, and nothing that a container uses.
import { deepEqual, doesNotMatch, equal, match, rejects } from 'node:assert/strict'
import { badArgument } from '../../../../../node/cli/errors.ts'
import { deleteVolumes } from '../../../../../node/cli/verbs/volumes/deleting.ts'
import { volumeInUse } from '../../../../../node/cli/verbs/volumes/errors.ts'
import { createClient } from '../../../../../node/client/client.ts'
import { answering } from '../../../../integration/guards/guard.ts'
import { FakeApi, settle } from '../../../../support/api/fake-api.ts'
import { TestCommand } from '../../../../support/cli/command.ts'
import { importedVolume, makeClaim, makeVolume } from '../../../../support/volumes/volume-fixtures.ts'

const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
const pods = '/api/v1/namespaces/default/pods'

describe('cli / verbs / volumes / deleting', () => {
  let api: FakeApi
  let command: TestCommand
  let said: string[]
  /** Runs when the command has examined the claims, and prints what it is going to do. */
  let meanwhile: () => void
  const addClaim = (name: string, finalizers: string[] = []) =>
    api.put(claims, makeClaim({ volumeName: name }, { name, finalizers }))
  const left = (): string => [...api.all(claims), ...api.all(pods)].map(({ metadata }) => metadata.name).join(' ')

  function addPod(name: string, claimName: string, phase: string): void {
    const spec = { containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] }
    api.put(pods, { metadata: { name }, spec, status: { phase } })
  }

  function run(args: readonly string[], answer = 'delete'): Promise<number> {
    const out = (line: string): void => void (said.push(line) === 1 && meanwhile())
    const call = { context: { ...command.context, out }, client: createClient(api), args, flags: {} }
    return answering(answer, () => deleteVolumes(call))
  }

  beforeEach(() => {
    api = new FakeApi()
    command = new TestCommand()
    said = []
    meanwhile = () => {}
    addClaim('a')
    addClaim('b')
  })
  afterEach(() => command.end())

  it('deletes the claim and its ended Pods, and no others', async () => {
    addPod('ended', 'a', 'Succeeded')
    addPod('other', 'b', 'Failed')
    equal(await run(['default/a', 'default/a']), 0)
    equal(left(), 'b other')
    match(said.join('\n'), /^default\/a will be deleted\. `shoal undo`.*\n.*with it: ended\ndefault\/a is deleted\.$/)
  })

  it('deletes a claim that has no volume yet', async () => {
    api.put(claims, makeClaim({}, { name: 'unbound', finalizers: [] }))
    equal(await run(['default/unbound']), 0)
    equal(left(), 'a b')
  })

  it('says that a retained volume keeps the data', async () => {
    api.put('/api/v1/persistentvolumes', makeVolume('a', { persistentVolumeReclaimPolicy: 'Retain' }))
    await run(['default/a'])
    match(said.join('\n'), /stays in the PersistentVolume a,.*\ndefault\/a is deleted\.$/)
  })

  it('says that an imported volume keeps its folder', async () => {
    api.put('/api/v1/persistentvolumes', importedVolume())
    api.put(claims, makeClaim({ volumeName: 'pv' }, { finalizers: [] }))
    await run(['default/data'])
    match(said.join('\n'), /Its data stays in \/storage\/pv on n1/)
  })

  it('deletes nothing if one claim is in use or missing, or the answer is another', async () => {
    addPod('ended', 'b', 'Failed')
    addPod('user', 'b', 'Pending')
    await rejects(run(['default/a', 'default/b']), volumeInUse.is)
    for (const wrong of ['default/c', 'default/a/b']) await rejects(run(['default/a', wrong]), badArgument.is)
    equal(await run(['default/a'], 'yes'), 1)
    deepEqual(api.writes, [])
  })

  it('spares a claim that a Pod has begun to use while the user was asked', async () => {
    meanwhile = () => addPod('user', 'a', 'Running')
    await rejects(run(['default/a']), volumeInUse.is)
    equal(left(), 'a b user')
  })

  it('spares a claim that has taken the name while the user was asked', async () => {
    meanwhile = () => {
      api.remove(`${claims}/a`)
      addClaim('a')
    }
    await rejects(run(['default/a']), /uid differs/)
    equal(left(), 'b a')
  })

  it('reports success only when the claim is gone', async () => {
    addClaim('slow', ['kubernetes.io/pvc-protection'])
    const running = run(['default/slow'])
    await settle()
    doesNotMatch(said.join(), /is deleted/)
    api.remove(`${claims}/slow`)
    equal(await running, 0)
  })
})
