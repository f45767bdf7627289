// What becomes of the keys of the Compose Specification that no reader asks for. A key that is not listed here either
// is a mistake, as in Docker Compose: a misspelt `volumes` would lose data. Pure.
import type { Field } from './field.ts'
import type { Findings } from './findings.ts'

interface Rule {
  readonly verdict: 'ignore' | 'warn' | 'refuse'
  readonly text: string
  readonly patterns: readonly string[]
}

const below = (parent: string, keys: string): readonly string[] => keys.split(' ').map((key) => `${parent}.${key}`)
const ofService = (keys: string): readonly string[] => below('services.*', keys)
const warn = (text: string, ...patterns: readonly (readonly string[])[]): Rule => ({
  verdict: 'warn',
  text,
  patterns: patterns.flat(),
})
const refuse = (text: string, ...patterns: readonly (readonly string[])[]): Rule => ({
  verdict: 'refuse',
  text,
  patterns: patterns.flat(),
})

/** Why a container gets no Docker socket, and what replaces the programs that need one. */
export const withoutDocker =
  'the cluster has no Docker API; use x-shoal.host instead of a proxy, ' +
  'x-shoal.restart_unhealthy instead of Autoheal, `shoal deploy --pull` instead of Watchtower, ' +
  'and `shoal dashboard` instead of Portainer'

/** What replaces an address in the LAN. */
export const insteadOfMacvlan =
  'to be reached from the LAN, use `ports`, or `network_mode: host` for broadcasts and DHCP; ' +
  'for an address of its own, use a LoadBalancer Service with an address pool'

const rules: readonly Rule[] = [
  {
    verdict: 'ignore',
    text: 'says nothing about what runs in a cluster',
    patterns: [
      'version',
      'name',
      ...ofService(
        'attach develop profiles pull_refresh_after ports.name ports.app_protocol volumes.consistency volumes.bind.selinux volumes.volume.labels',
      ),
      ...below('services.*.build', 'cache_from cache_to tags provenance sbom'),
      ...below('networks.*', 'labels attachable enable_ipv4 enable_ipv6 ipam.driver'),
      'volumes.*.labels',
      'configs.*.labels',
      'secrets.*.labels',
      'secrets.*.name',
    ],
  },
  warn('has no effect: the cluster keeps the logs, and `kubectl logs` shows them', ofService('logging')),
  warn(
    'has no effect: containers get the limits of the container runtime',
    ofService('ulimits pids_limit deploy.resources.limits.pids'),
  ),
  warn(
    'has no effect: of the resources, only processors, memory and GPUs can be set',
    ofService('blkio_config cpu_count cpu_percent cpu_shares cpu_quota cpu_period cpu_rt_period cpu_rt_runtime cpuset'),
    ofService(
      'mem_swappiness memswap_limit oom_kill_disable oom_score_adj storage_opt deploy.resources.reservations.generic_resources',
    ),
  ),
  warn('has no effect: list each device under `devices`', ofService('device_cgroup_rules')),
  warn(
    'has no effect: the cluster picks the GPUs',
    ofService('gpus.device_ids gpus.options'),
    below('services.*.deploy.resources.reservations.devices', 'device_ids options'),
  ),
  warn(
    'has no effect: the cluster gives out the addresses, so use the names of services',
    ofService('mac_address'),
    below(
      'services.*.networks.*',
      'ipv6_address link_local_ips mac_address interface_name driver_opts priority gw_priority',
    ),
    below('networks.*', 'ipam driver_opts ipam.options'),
    below('networks.*.ipam.config', 'gateway ip_range aux_addresses'),
  ),
  warn('has no effect: a service of another project is found as SERVICE.PROJECT', ofService('external_links')),
  warn(`has no effect: ${withoutDocker}`, ofService('use_api_socket')),
  warn(
    'has no effect: the cluster starts a container again with growing pauses',
    below('services.*.deploy.restart_policy', 'delay window'),
  ),
  warn(
    'has no effect: a deployment that does not get ready is taken back as a whole',
    ofService('deploy.rollback_config deploy.update_config.monitor deploy.update_config.max_failure_ratio'),
  ),
  warn('has no effect: every user may write there', ofService('volumes.tmpfs.mode')),
  warn(
    'has no effect on the build',
    below(
      'services.*.build',
      'entitlements privileged shm_size isolation ulimits no_cache_filter secrets.uid secrets.gid secrets.mode',
    ),
  ),
  warn(
    'has no effect in Kubernetes',
    ofService('cgroup cgroup_parent credential_spec domainname isolation uts volumes.bind.recursive'),
  ),
  refuse(
    'containers share the users of their machine, so this would isolate less than it says; remove it',
    ofService('userns_mode'),
  ),
  refuse(
    'needs a plugin of Docker, which the cluster does not have',
    ['models'],
    ofService('models provider'),
    below('secrets.*', 'driver driver_opts'),
  ),
  refuse('templates are not filled in; write the content out', [
    'configs.*.template_driver',
    'secrets.*.template_driver',
  ]),
  refuse(
    'is not run; make it a service of its own, and depend on that with service_completed_successfully',
    ofService('pre_start'),
  ),
  refuse(
    'a hook runs as its container does; remove this key',
    below('services.*.post_start', 'user privileged working_dir environment'),
    below('services.*.pre_stop', 'user privileged working_dir environment'),
  ),
]

const ruleOf = new Map(rules.flatMap((rule) => rule.patterns.map((pattern) => [pattern, rule])))

/** Whether a value asks for anything. */
function asksForSomething({ tree }: Field): boolean {
  if (tree?.kind === 'scalar') return tree.text !== '' && tree.text !== 'false'
  if (tree?.kind === 'list') return tree.items.length > 0
  return tree?.kind === 'mapping' && tree.entries.size > 0
}

/** Reports every key that nobody has read. Throws invalidProject for one that the specification does not have. */
export function reportUnread(root: Field, findings: Findings): void {
  for (const field of root.unread()) {
    const isExtension = /(^|\.)x-/.test(field.pattern)
    if (field.pattern.includes('x-shoal'))
      throw field.mistake('Shoal has no such key here; docs/compose.md lists those of x-shoal')
    if (isExtension || field.tree === undefined) continue
    const rule = ruleOf.get(field.pattern)
    if (rule === undefined) throw field.mistake('is not a key of the Compose Specification')
    if (rule.verdict !== 'ignore' && asksForSomething(field)) findings[rule.verdict](field.origin, rule.text)
  }
}
