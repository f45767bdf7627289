// Connects the checks of the network and the kubelet to what this machine knows. They are apart from the rest of the
// daemon's wiring so that a test can reach them without a cluster.
import { isFollower, isTrusted, type Standing } from '../../protocol/base/roles.ts'
import { type Machine, refusedDeed } from '../identity/deeds.ts'
import { namesImage } from '../kubelet/images/names.ts'
import type { KubeletDeps } from '../kubelet/types.ts'
import type { Network } from '../network/network.ts'
import type { Node, Pod } from '../objects/generated/core-v1.ts'
import { followerLabel, guestLabel } from '../objects/guest-nodes.ts'
import type { JsonOf } from '../objects/typed-json.ts'

interface Members {
  peers(): readonly Machine[]
  removed(): boolean
}

/** How far this machine and others are trusted. */
export interface Trust {
  /** Whether it serves clients from outside. */
  readonly entrances: boolean
  /** Of its Node. Null removes one. */
  readonly labels: { readonly [name: string]: string | null }
  /** False once it has left, was removed, or was made a guest. */
  readonly isTrustedMember: () => boolean
  readonly isFullPeer: (node: string) => boolean
}

/** `own` is what this machine was when the daemon started. */
export function trustOf(own: Standing & { readonly name: string }, members: Members): Trust {
  const isFullPeer = (node: string): boolean => members.peers().some((one) => one.name === node && isTrusted(one))
  return {
    entrances: isTrusted(own),
    labels: { [guestLabel]: isTrusted(own) ? null : 'true', [followerLabel]: isFollower(own) ? 'true' : null },
    isTrustedMember: () => !members.removed() && isFullPeer(own.name),
    isFullPeer,
  }
}

/** What the kubelet's checks ask. */
export interface KubeletGuardSources {
  readonly peer: Pick<Members, 'peers'>
  readonly store: { flush(): Promise<unknown> }
  readonly journal: { reach(): { readonly oldestMs?: number | undefined } }
  readonly network: Pick<Network, 'isRehearsal' | 'admitPod'>
  readonly shutdown: { readonly isUnderWay: boolean }
  readonly access: { nodes(): readonly Node[] }
  readonly podsOn: (node: string) => Iterable<JsonOf<Pod>>
}

type KubeletGuard = 'flushState' | 'isRehearsal' | 'admitPod' | 'machineRefusal' | 'undoReach' | 'isShuttingDown'

/** What holds a kubelet back. */
export function kubeletGuards(sources: KubeletGuardSources): Required<Pick<KubeletDeps, KubeletGuard>> {
  const { peer, store, journal, network, shutdown, access, podsOn } = sources
  return {
    flushState: () => store.flush(),
    isRehearsal: () => network.isRehearsal(),
    admitPod: (uid, addresses, needsIsolation) => network.admitPod(uid, addresses, needsIsolation),
    machineRefusal: (certificate, kind, image = '') =>
      refusedDeed(certificate, kind, peer.peers(), (node) => [...podsOn(node)].some((pod) => namesImage(pod, image))),
    undoReach: { nodes: () => access.nodes(), journalSinceMs: () => journal.reach().oldestMs },
    isShuttingDown: () => shutdown.isUnderWay,
  }
}
