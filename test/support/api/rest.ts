// What the verbs of the API have at hand, over a storage of the test's own.
import { earlierNetwork } from '../../../node/base/cluster-network.ts'
import { storedRbac } from '../../../node/apiserver/access/rbac-source.ts'
import { ServedKinds } from '../../../node/apiserver/kinds.ts'
import type { Rest } from '../../../node/apiserver/rest.ts'
import type { Storage } from '../../../node/apiserver/storage.ts'
import type { Clock } from '../../../node/base/clock.ts'
import { newestRelease } from '../../../node/base/releases.ts'
import { apiFeatures } from '../../../node/daemon/api-features.ts'
import { resources } from '../../../node/resources/registry.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { testIds } from './api-fixture.ts'

export function restOver(storage: Storage, clock: Clock): Rest {
  const kinds = new ServedKinds(resources, storage, () => newestRelease)
  return {
    storage, kinds, clock, random: seededRandom(1), ids: testIds, rbac: storedRbac({ storage, kinds }),
    admissionFeatures: apiFeatures.admission, admission: { defaultTolerationSeconds: 300 },
    featureLevel: () => Number.POSITIVE_INFINITY,
    isGuest: () => false, ranges: earlierNetwork, release: () => newestRelease,
  }
}
