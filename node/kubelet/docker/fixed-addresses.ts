// Leads the addresses that a Compose file has fixed to the Services that stand for them, by rules in the client's own
// network namespace. So they mean nothing to other Pods, and network policies see an ordinary connection to a Service.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Transport } from '../../client/types.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import { fixedAddressesOf } from '../../objects/docker/network-settings.ts'
import type { Pod, Service } from '../../objects/generated/core-v1.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import { ifMissing } from '../../platform/failures.ts'
import { containerConfigFailed } from '../errors.ts'
import { readObject } from '../objects-reader.ts'
import { loadRules } from './network.ts'

interface Sandbox {
  readonly sandboxId: string
  readonly sandboxPid: number
  readonly podAddress: string
}

/** Undefined while the Service is missing. */
async function clusterIpOf(transport: Transport, { metadata }: Pod, name: string): Promise<string | undefined> {
  const service = await readObject<Service>(transport, `/api/v1/namespaces/${metadata.namespace}/services/${name}`)
  const address = plainAddress(service?.spec?.clusterIP ?? '')
  return address !== undefined && familyOf(address) === 'IPv4' ? address : undefined
}

/** Loads the rules, unless a file in `folder` shows that the sandbox has them. Throws containerConfigFailed. */
export async function keepFixedAddresses(
  transport: Transport,
  pod: Pod,
  { sandboxId, sandboxPid, podAddress }: Sandbox,
  folder: string,
): Promise<void> {
  const translations = [...fixedAddressesOf(pod)].map(async ([address, service]) => {
    const target = service === '' ? podAddress : await clusterIpOf(transport, pod, service)
    // The address may belong to somebody else outside the project.
    return `ip daddr ${address} ${target === undefined ? 'drop' : `dnat to ${target}`}`
  })
  const rules = `table ip shoal_fixed
delete table ip shoal_fixed
table ip shoal_fixed {
  chain output {
    type nat hook output priority -100
    ${(await Promise.all(translations)).join('\n    ')}
  }
}
# ${sandboxId}
`
  const file = join(folder, 'fixed-addresses.nft')
  if ((await readFile(file, 'utf8').catch(ifMissing(''))) === rules) return
  const cause = await loadRules(sandboxPid, podAddress, rules)
  if (cause !== undefined) throw containerConfigFailed.make({ reason: `cannot set up its fixed addresses: ${cause}` })
  await writeFile(file, rules)
}
