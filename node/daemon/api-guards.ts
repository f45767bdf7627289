// Connects the checks of the API server to what this peer knows, as guards.ts does for the kubelet. Guests do not load
// this file.
import type { PeerRecord } from '../../protocol/engine/types.ts'
import type { ApiServerDeps } from '../apiserver/api-server.ts'
import type { CatchUp } from '../apiserver/team/revocation-check.ts'
import { nodeTrust } from '../guests/node-trust.ts'
import { judgeOfPeople } from '../peer/keys/issued.ts'
import type { Sight } from '../peer/recovery/sight.ts'
import { isMember } from '../peer/removal-watch.ts'
import { agreedLevel } from '../peer/writes/feature-levels.ts'
import type { StateReader } from '../store/types.ts'

interface Status {
  readonly history?: { readonly rollback?: { readonly hasCaughtUp: boolean } | undefined } | undefined
}

/** What the checks ask of the peer. */
export interface ApiGuardSources {
  status(): Status | undefined
  peers(): readonly PeerRecord[]
  readonly keys: { formerAuthorities(): string }
  readonly survivors: { sight(): Pick<Sight, 'name' | 'voters' | 'misses' | 'history'> }
}

function catchUpOf(peer: ApiGuardSources): CatchUp {
  const { name, voters, misses, history } = peer.survivors.sight()
  const needed = [...voters, history?.rollback?.noticedBy]
  const absent = peer.peers().filter((one) => needed.includes(one.peer) && misses.includes(one.peer))
  return { node: name, absent: absent.map((one) => one.name) }
}

type ApiGuard = 'isSetBack' | 'catchUp' | 'isMember' | 'judgePerson' | 'isGuest' | 'isFollower' | 'featureLevel'

/** Whom the API server lets in, and what it holds back for older nodes. */
export function apiGuards(store: StateReader, peer: ApiGuardSources): Required<Pick<ApiServerDeps, ApiGuard>> {
  return {
    isSetBack: () => peer.status()?.history?.rollback?.hasCaughtUp === false,
    catchUp: () => catchUpOf(peer),
    isMember: (certificate) => isMember(store, certificate),
    judgePerson: judgeOfPeople(store, () => peer.keys.formerAuthorities()),
    ...nodeTrust(() => peer.peers()),
    featureLevel: () => agreedLevel(store),
  }
}
