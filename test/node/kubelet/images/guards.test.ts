// Which images stay however full the disk is, and who may use one that was pulled with a Secret.
import { deepEqual, equal } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { type PullCredentials, PullRights } from '../../../../node/kubelet/images/pull-rights.ts'
import { ImageRemoval } from '../../../../node/kubelet/images/removal.ts'
import { imageLeastAgeMs } from '../../../../node/kubelet/limits.ts'
import type { RuntimeImage } from '../../../../node/kubelet/runtime/types.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const imageOf = (name: string, digests = [`a.test/${name}@sha256:1`]): RuntimeImage => ({
  id: name,
  tags: [`a.test/${name}:1`],
  digests,
  sizeBytes: 1,
  uid: undefined,
  username: '',
})
const loaded = imageOf('loaded', [])

describe('kubelet / images / what a full disk removes', () => {
  /** Looks once for each list of images that are in use, half the least age apart. `gone` is missing in the second. */
  async function removedOf(
    images: readonly RuntimeImage[],
    uses: readonly (readonly string[])[],
  ): Promise<readonly string[]> {
    const clock = new ManualClock()
    const removed: string[] = []
    let look = 0
    const runtime = {
      listImages: async () => images.filter(({ id }) => id !== 'gone' || look !== 1),
      usedImages: async () => new Set(uses[look]),
      removeImage: async (id: string) => void removed.push(id),
      imageFilesystem: async () => undefined,
    }
    const removal = new ImageRemoval({
      isPinned: () => false,
      runtime,
      clock,
      logger: silentLogger,
      disk: async () => ({ diskBytes: 1e6, diskAvailableBytes: 0 }),
      onShort: () => true,
    })
    for (; look < uses.length; look++) {
      await removal.makeRoom()
      clock.advance(imageLeastAgeMs / 2)
    }
    return removed
  }

  it("never an image that no registry has, the sandbox's, or one in use", async () => {
    const uploaded = imageOf('uploaded', [`shoal.internal/shop/web@sha256:${'a'.repeat(64)}`])
    deepEqual(
      await removedOf([loaded, uploaded, imageOf('pause'), imageOf('used'), imageOf('old')], [[], [], ['used']]),
      ['old'],
    )
  })

  it("nor the sandbox's if it has another name too", async () => {
    const pause = { ...imageOf('pause'), tags: ['a.test/pause:1', 'a.test/alias:1'] }
    deepEqual(await removedOf([pause, imageOf('old')], [[], [], []]), ['old'])
  })

  it('none that was used or pulled again a moment ago', async () => {
    deepEqual(await removedOf([imageOf('used'), imageOf('gone')], [[], ['used'], []]), [])
  })
})

describe('kubelet / images / who may use a private image', () => {
  const name = 'a.test/private:1'
  const image = imageOf('private')
  const owner: PullCredentials = { username: 'ann', password: 'right', secretUid: 'own' }
  let home: string
  let images: RuntimeImage[]
  let rights: PullRights
  const restarted = (): PullRights => new PullRights({ listImages: async () => images }, join(home, 'rights.json'))

  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), 'shoal-rights-'))
    images = [imageOf('public')]
    rights = restarted()
    await rights.guard(name)
    images.push(image)
    await rights.pulled(name, image, owner)
  })
  afterEach(() => rmSync(home, { recursive: true }))

  it('only who has the Secret, also after another has tried to pull it', async () => {
    await rights.guard(name)
    const askers = [owner, { ...owner, password: 'wrong', secretUid: 'other' }]
    deepEqual(await Promise.all(askers.map((asker) => rights.allows(name, image, [asker]))), [true, false])
    equal(await rights.allows(name, { ...image, id: 'public' }, []), false)
  })

  it('everybody, if it was loaded by hand or pulled without a Secret', async () => {
    await rights.pulled('a.test/public:1', imageOf('public'), undefined)
    deepEqual(
      [await rights.allows(name, loaded, []), await rights.allows('a.test/public:1', imageOf('public'), [])],
      [true, true],
    )
  })

  it('forgets a repository only when none of its images is left', async () => {
    images[1] = { ...image, tags: [...image.tags, 'a.test/alias:1'] }
    equal(await restarted().allows(name, image, []), false)
    images.pop()
    equal(await restarted().allows(name, image, []), true)
  })
})
