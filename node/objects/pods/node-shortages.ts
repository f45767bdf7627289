// What a Node says that its machine is short of, and what helps: for `shoal why`, `shoal doctor` and the dashboard.
// Pure.
import { about, broken, type Observation } from '../../base/findings/finding.ts'
import type { Node } from '../generated/core-v1.ts'

const shortages: ReadonlyMap<string, Observation> = new Map([
  [
    'MemoryPressure',
    about(
      'memory',
      broken(
        'memory-pressure',
        'It is short of memory, and evicts Pods',
        'Give its Pods requests and limits for memory, or move some elsewhere. `kubectl top pods -A` shows their usage.',
      ),
    ),
  ],
  [
    'DiskPressure',
    about(
      'disk',
      broken(
        'disk-pressure',
        'Its disk is nearly full, and it evicts Pods',
        'Free space on that node, or give it a larger disk. It takes no new Pods until then. ' +
          '`shoal run --rm SERVICE sh` still starts, so you can delete files from a volume.',
      ),
    ),
  ],
  [
    'PIDPressure',
    about(
      'processes',
      broken(
        'pid-pressure',
        'It has too many processes, and evicts Pods',
        'Find the program that starts them: `ps -eLo comm | sort | uniq -c | sort -n` on that node counts them.',
      ),
    ),
  ],
])

/**
 * What the conditions of the Node say. A message begins with Kubernetes' fixed words; newer kubelets add the cause
 * after a colon.
 */
export function shortagesOf(node: Node): readonly Observation[] {
  return (node.status?.conditions ?? []).flatMap(({ type, status, message = '' }) => {
    const found = status === 'True' ? shortages.get(type) : undefined
    const detail = message.replace(/^kubelet has [^:]*(: )?/, '')
    if (found === undefined) return []
    return [detail === '' ? found : { ...found, cause: `${found.cause}: ${detail}` }]
  })
}
