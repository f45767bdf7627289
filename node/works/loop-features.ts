// Connects Shoal's features to the controllers and the scheduler. Pure, so the simulator runs the same loops.
import type { ControllerFeatures } from '../controllers/registry.ts'
import { fencingController } from '../copies/fencing/controller.ts'
import { copiedClass } from '../copies/model/settings.ts'
import { placeVolumes } from '../copies/placing/placer.ts'
import { Replacer } from '../copies/replacing/replacer.ts'
import { gatewayController } from '../ingress/controllers/gateway/controller.ts'
import { ingressController } from '../ingress/controllers/ingress/controller.ts'
import type { SchedulerFeatures } from '../scheduler/features.ts'

/** The `features` of `createControllers` and `createScheduler`. */
export const loopFeatures: ControllerFeatures & SchedulerFeatures = {
  controllers: [fencingController, ingressController, gatewayController],
  storageClasses: [copiedClass],
  volumeRecovery: (deps) => new Replacer(deps),
  schedulerLoops: [placeVolumes],
}
