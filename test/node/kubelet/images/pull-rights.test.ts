// Who may use an image that somebody else has pulled. pulling.test.ts has the same with a real runtime and registry.
import { deepEqual, equal } from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { runtimeError } from '../../../../node/kubelet/errors.ts'
import { Images } from '../../../../node/kubelet/images/images.ts'
import { type PullCredentials, PullRights } from '../../../../node/kubelet/images/pull-rights.ts'
import { ownArchitecture } from '../../../../node/kubelet/images/uploaded.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const image = 'registry.test/team/app:1'
const own: PullCredentials = { username: 'jo', password: 'open sesame', secretUid: 'secret-1' }

describe('kubelet / images / pull rights', () => {
  let folder: string
  let runtime: FakeRuntime
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-rights-'))
    runtime = new FakeRuntime(new ManualClock())
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  const newImages = (): Images =>
    new Images(
      { runtime, clock: new ManualClock(), logger: silentLogger },
      { ctrPath: 'false', endpoint: '', archivesDirectory: folder, dataDirectory: folder },
    )

  /** Each time by a new daemon. */
  async function ensure(
    credentials: readonly PullCredentials[],
    imagePullPolicy = 'IfNotPresent',
    name = image,
  ): Promise<string> {
    const images = newImages()
    const result = await images.ensure('uid', { image: name, imagePullPolicy }, credentials, () => undefined)
    if (!result.ok) return result.reason
    return result.pulled ? 'pulled' : 'present'
  }
  const registryIsAway = (): unknown => runtime.failures.set('pullImage', 'connection refused')

  it('keeps an image that came by a Secret from others, by any policy, also while the registry is away', async () => {
    await ensure([own])
    registryIsAway()
    deepEqual(
      [await ensure([]), await ensure([], 'Always'), await ensure([], 'Never')],
      ['ErrImagePull', 'ErrImagePull', 'ErrImageNeverPull'],
    )
    equal(readFileSync(join(folder, 'pull-rights.json'), 'utf8').includes(own.password), false)
  })

  it('gives a digest to a machine of its architecture, with a proof exactly if the registry has accepted that', async () => {
    const [guarded, open] = ['registry.test/team/app@sha256:1', 'registry.test/public@sha256:2']
    await ensure([own])
    for (const name of [guarded, open]) runtime.addImage(name, [name])
    const images = newImages()
    const gives = async (name: string, proofs: readonly string[], architecture: string = ownArchitecture) =>
      (await images.archiveOf(name, { architecture, proofs })) !== undefined
    deepEqual([await gives(guarded, ['secret-1', 'renewed']), await gives(open, [])], [true, true])
    deepEqual(
      [await gives(guarded, []), await gives(guarded, ['other']), await gives(open, ['other'])],
      [false, false, false],
    )
    deepEqual([await gives(open, [], 's390x'), await gives(image, ['secret-1'])], [false, false])
  })

  it('reports what the registry told a login that it accepted, and not that a pull without it is refused', async () => {
    runtime.pullImage = (_name: string, login?: PullCredentials) =>
      Promise.reject(
        runtimeError.make({
          call: 'PullImage',
          notFound: false,
          reason: login === undefined ? '401 Unauthorized' : 'app: not found',
        }),
      )
    const result = await newImages().ensure('uid', { image }, [own], () => undefined)
    equal(result.ok || result.message, 'app: not found')
  })

  it('serves it without the registry to the same credentials, and to the same Secret with a new password', async () => {
    await ensure([own])
    registryIsAway()
    deepEqual(
      [await ensure([{ ...own, secretUid: 'copy' }]), await ensure([{ ...own, password: 'renewed' }], 'Always')],
      ['present', 'present'],
    )
  })

  it('opens it to all once the registry has given it without a Secret', async () => {
    await ensure([own])
    deepEqual([await ensure([]), await ensure([])], ['pulled', 'present'])
  })

  it("leaves to all what was there before, and what came by the machine's credentials", async () => {
    runtime.addImage('registry.test/team/app:0', ['registry.test/team/app@sha256:0'])
    await ensure([own])
    await ensure([{ username: 'machine', password: 'its own' }], 'IfNotPresent', 'registry.test/team/app:2')
    deepEqual(
      [await ensure([], 'Never', 'registry.test/team/app:0'), await ensure([], 'Never', 'registry.test/team/app:2')],
      ['present', 'present'],
    )
  })

  it('guards what arrived while the daemon was killed', async () => {
    await new PullRights(runtime, join(folder, 'pull-rights.json')).guard(image)
    await runtime.pullImage(image)
    equal(await ensure([], 'Never'), 'ErrImageNeverPull')
  })
})
