// The upgrader of a running peer: what it sees of the members, and where it has packages from.
import { join } from 'node:path'
import type { Random } from '../../../protocol/base/random.ts'
import type { KubeletEndpoint } from '../../apiserver/kubelets/kubelet-connection.ts'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Client } from '../../client/client.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import type { Peer } from '../../peer/peer.ts'
import type { StateReader } from '../../store/types.ts'
import { packageFromPeers } from '../../kubelet/remote/other-kubelets.ts'
import type { Settings } from '../settings.ts'
import type { Machine } from '../../upgrade/machines.ts'
import { OwnReboot, realSystem } from '../../upgrade/reboots/own-reboot.ts'
import { isInstalledHere, Station } from '../../upgrade/station.ts'
import { Upgrader } from '../../upgrade/upgrader.ts'

export interface UpgradingParts {
  readonly store: StateReader
  readonly peer: Peer
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  readonly options: Pick<Settings, 'dataDirectory' | 'rebootWhenRequired' | 'rebootWindow'>
  /** With all rights, on a full peer. */
  readonly client?: Client | undefined
  /** The Nodes, as far as this peer knows any. */
  readonly nodes: () => readonly Node[]
  /** Where a member's kubelet answers. */
  readonly endpoint: (name: string) => KubeletEndpoint | undefined
}

/** The agreed members as this peer sees them now. */
function membersOf({ peer, nodes }: UpgradingParts): readonly Omit<Machine, 'report'>[] {
  const seen = new Map(peer.members.members().map(({ peerId, state }) => [peerId, state]))
  const leader = peer.status()?.leader
  const voters = peer.voters()
  const nodeOf = new Map(nodes().map((node) => [node.metadata.name, node]))
  return peer.peers().map((record) => {
    const readiness = nodeOf.get(record.name)?.status?.conditions?.find(({ type }) => type === 'Ready')?.status
    // After its own start a peer holds everybody for alive, and knows better from the agreed state.
    const state =
      seen.get(record.peer) === 'alive' && readiness === 'Unknown' ? 'suspect' : (seen.get(record.peer) ?? 'alive')
    return {
      // A witness leads for a moment, and a guest never; neither may decide what the others run.
      peer: record.peer,
      name: record.name,
      leads: record.peer === leader && record.role === 'peer',
      votes: voters.includes(record.peer),
      isHolder: record.role === 'peer',
      zone: record.zone,
      state: state === 'alive' || state === 'suspect' ? state : 'gone',
      ready: readiness === undefined || readiness === 'True',
    }
  })
}

/**
 * Where a full peer's kubelet answers by the agreed table, for a witness or a guest, which ask nobody else for
 * packages.
 */
export function endpointByTable(peer: Peer, port: number, name: string): KubeletEndpoint | undefined {
  const record = peer.peers().find((one) => one.name === name && one.role === 'peer')
  // /ip4/192.0.2.1/tcp/7447
  const host = record?.addresses[0]?.split('/')[2]
  const { authority, node } = peer.identity
  return host === undefined
    ? undefined
    : {
        host,
        port,
        ca: authority,
        serverName: name,
        certificate: node.certificate,
        privateKey: node.privateKey,
        clock: peer.time.clock,
      }
}

/** Undefined where people do not want it, or it cannot be. */
function ownRebootOf({
  clock,
  logger,
  options: { rebootWhenRequired, rebootWindow },
}: UpgradingParts): OwnReboot | undefined {
  if (rebootWhenRequired && isInstalledHere())
    return new OwnReboot({ clock, logger, system: realSystem() }, rebootWindow)
  if (rebootWhenRequired)
    logger.warn(
      '--reboot-when-required has no effect: Shoal is not installed on this machine, or systemd does not run it',
    )
  else if (rebootWindow.length > 0) logger.warn('--reboot-window has no effect without --reboot-when-required')
  return undefined
}

/** Makes it; nothing happens before its start. */
export function upgraderOf(parts: UpgradingParts): Upgrader {
  const { store, peer, clock, logger, random, options, client, endpoint } = parts
  return new Upgrader({
    store,
    clock,
    logger,
    self: peer.peerId,
    isPartial: peer.identity.file.role !== 'peer',
    commit: peer.commit.bind(peer),
    members: () => membersOf(parts),
    station: () => Station.here(join(options.dataDirectory, 'upgrade')),
    ownReboot: ownRebootOf(parts),
    client,
    fetch: (hash, holders, file) =>
      packageFromPeers(
        {
          membership: {
            members: () => peer.members.members().filter(({ name }) => holders.includes(name)),
            onChange: (listener) => peer.members.onChange(listener),
          },
          find: endpoint,
          self: peer.identity.file.name,
          below: (bound) => random.integer(bound),
        },
        hash,
        file,
      ),
  })
}
