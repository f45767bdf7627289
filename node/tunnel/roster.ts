// The members of the tunnel with their Pod ranges, by number, key and address. Pure. It is made anew when they change,
// and works out each index when that is first asked for: so nothing else has to go through all machines of a large
// cluster.
import { idOf } from '../../protocol/paths/addresses.ts'
import { hostOf, isIn } from '../../protocol/paths/endpoints.ts'
import type { MachineId } from '../../protocol/paths/types.ts'
import { type AllowedIps, type Machine, networksOf, type OwnEnd, restingIps } from './plan.ts'
import type { TunnelMember } from './types.ts'

export class Roster {
  readonly members: ReadonlyMap<MachineId, TunnelMember>
  /** By the name of the machine. */
  readonly podCidrs: ReadonlyMap<string, string>
  readonly #own: OwnEnd
  #byKey: ReadonlyMap<string, MachineId> | undefined
  #byAddress: ReadonlyMap<string, MachineId> | undefined
  #resting: AllowedIps | undefined

  constructor(own: OwnEnd, members: Iterable<TunnelMember>, podCidrs: ReadonlyMap<string, string>) {
    this.#own = own
    this.podCidrs = podCidrs
    this.members = new Map(
      [...members].flatMap((member) => {
        const id = idOf(own.range, member.address)
        return id === undefined ? [] : [[id, member]]
      }),
    )
  }

  /** The entries of all other machines, as they are without a path. */
  get resting(): AllowedIps {
    const others = (): readonly Omit<Machine, 'podCidr'>[] =>
      [...this.members].flatMap(([id, { key }]) => (id === this.#own.id ? [] : [{ id, key }]))
    return (this.#resting ??= restingIps(this.#own, others()))
  }

  /** With its Pod range, if that is one that a Node may have. */
  machine(id: MachineId): Machine | undefined {
    const member = this.members.get(id)
    if (member === undefined) return undefined
    const podCidr = this.podCidrs.get(member.name)
    const isPodRange =
      podCidr !== undefined && /^[\d.]+\.0\/24$/.test(podCidr) && isIn(hostOf(podCidr), [this.#own.pods])
    return { id, key: member.key, podCidr: isPodRange ? podCidr : undefined }
  }

  withKey(key: string): MachineId | undefined {
    this.#byKey ??= new Map([...this.members].map(([id, member]) => [member.key, id]))
    return this.#byKey.get(key)
  }

  /** `address`: a machine's own, or the first of its Pods' range. */
  withAddress(address: string): MachineId | undefined {
    const addressesOf = (machine: Machine): readonly (readonly [string, MachineId])[] =>
      networksOf(this.#own, machine).map((network) => [hostOf(network), machine.id])
    this.#byAddress ??= new Map([...this.members.keys()].flatMap((id) => this.machine(id) ?? []).flatMap(addressesOf))
    return this.#byAddress.get(address)
  }

  /** The same values, by the keys of the machines. */
  byKey<Value>(byId: ReadonlyMap<MachineId, Value>): ReadonlyMap<string, Value> {
    return new Map(
      [...byId].flatMap(([id, value]) => {
        const key = this.members.get(id)?.key
        return key === undefined ? [] : [[key, value]]
      }),
    )
  }
}
