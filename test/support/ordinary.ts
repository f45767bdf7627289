// The safety inputs of a cluster in which nothing special goes on, for tests of other things. The sources have no
// defaults for these: one that the daemon forgot would mean "act".
import type { ControllerDeps } from '../../node/controllers/controller.ts'
import type { KubeletDeps } from '../../node/kubelet/types.ts'

/** No rehearsal, every feature level, and no machine that answers when its daemon is down. */
export const ordinaryCluster: Pick<ControllerDeps, 'rehearsal' | 'featureLevel' | 'refuses' | 'heardMs'> = {
  rehearsal: () => undefined,
  featureLevel: () => Number.POSITIVE_INFINITY,
  refuses: () => Promise.resolve(false),
  heardMs: () => undefined,
}

type MachineGuard = 'admitPod' | 'isRehearsal' | 'isShuttingDown' | 'flushState' | 'undoReach'

/** A machine that starts every Pod, and knows of no journal. */
export const ordinaryMachine: Pick<KubeletDeps, MachineGuard> = {
  admitPod: () => Promise.resolve(undefined),
  isRehearsal: () => Promise.resolve(false),
  isShuttingDown: () => false,
  flushState: () => Promise.resolve(),
  undoReach: { nodes: () => [], journalSinceMs: () => undefined },
}
