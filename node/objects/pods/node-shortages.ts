// What a Node says that its machine is short of, and what helps: for `shoal why`, `shoal doctor` and the dashboard.
// Pure.
import type { Node } from '../generated/core-v1.ts'

/** A shortage in words. */
export interface Shortage {
  readonly of: 'memory' | 'disk' | 'processes'
  /** Of the machine, without a capital. */
  readonly what: string
  readonly remedy: string
}

const shortages: ReadonlyMap<string, Shortage> = new Map([
  [
    'MemoryPressure',
    {
      of: 'memory',
      what: 'it is short of memory, and evicts Pods',
      remedy:
        'Give its Pods requests and limits for memory, or move some elsewhere. `kubectl top pods -A` shows who uses it.',
    },
  ],
  [
    'DiskPressure',
    {
      of: 'disk',
      what: 'its disk is nearly full, and it evicts Pods',
      remedy: 'Free space on that machine, or give it a larger disk. It takes no new Pods until then.',
    },
  ],
  [
    'PIDPressure',
    {
      of: 'processes',
      what: 'it has too many processes, and evicts Pods',
      remedy:
        'Find the program that starts them: `ps -eLo comm | sort | uniq -c | sort -n` on that machine counts them.',
    },
  ],
])

/**
 * What the conditions of the Node say. Their messages name the cause after a colon; kubelets of older versions name
 * none.
 */
export function shortagesOf(node: Node): readonly Shortage[] {
  return (node.status?.conditions ?? []).flatMap(({ type, status, message = '' }) => {
    const words = status === 'True' ? shortages.get(type) : undefined
    const cause = message.replace(/^kubelet has [^:]*(: )?/, '')
    return words === undefined ? [] : [{ ...words, what: cause === '' ? words.what : `${words.what}: ${cause}` }]
  })
}
