// Connects Shoal's features to the API server.
import { foreignSettings } from '../apiserver/admission/foreign-settings.ts'
import { missingReferences } from '../apiserver/admission/missing-references.ts'
import type { ApiFeatures } from '../apiserver/features.ts'
import { controlRoutes } from '../control/routes.ts'
import { copySettings } from '../copies/admission/copy-settings.ts'
import { moveVolumesFirst } from '../copies/admission/eviction-volumes.ts'
import { isGuestsToWrite } from '../copies/admission/guest-volumes.ts'
import { isKeyOfOwnVolume } from '../copies/admission/key-access.ts'
import { replaceRequests } from '../copies/admission/replace-requests.ts'
import { ingressWarnings } from '../ingress/api/ingress-warnings.ts'
import { siteOptionChecks } from '../ingress/api/site-options.ts'
import { trafficPaths } from '../ingress/api/traffic-paths.ts'
import { trustedProxyChecks } from '../ingress/api/trusted-proxies.ts'

/** The `features` of `createApiServer`. */
export const apiFeatures: ApiFeatures = {
  admission: {
    judges: [
      trustedProxyChecks,
      siteOptionChecks,
      foreignSettings,
      missingReferences,
      ingressWarnings,
      copySettings,
      replaceRequests,
    ],
    mayGuestWriteVolume: isGuestsToWrite,
  },
  nodeNeedsSecret: isKeyOfOwnVolume,
  beforeEviction: moveVolumesFirst,
  paths: trafficPaths,
  commandRoutes: Object.values(controlRoutes),
  loadRollback: async () => (await import('../deploy/history/silent-rollback.ts')).silentRollback,
}
