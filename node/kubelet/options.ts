// The options of the kubelet, declared once: flags, environment, file and manual follow from them.
import type { OptionSpec } from '../base/options.ts'

export const kubeletOptions = {
  allowedUnsafeSysctls: {
    name: 'allowed-unsafe-sysctls', type: 'list', default: [], value: 'list',
    // Only those of which the kernel keeps a copy for each Pod; any other one would change the machine.
    items: { pattern: /^(kernel[./](sem$|shm|msg)|fs[./]mqueue[./]|net[./])[-_a-z0-9./]*\*?$/, expected: 'a list of sysctls below kernel.shm, kernel.msg, kernel.sem, fs.mqueue and net, with * at the end for all that begin so' },
    help: 'Sysctls that Pods may set on this machine besides the safe ones, such as kernel.msg*,net.core.somaxconn. A Pod that sets another one fails with SysctlForbidden. Kubernetes calls them unsafe because one Pod may harm others with them.',
  },
  maxRestartDelaySeconds: {
    name: 'max-restart-delay-seconds', type: 'integer', default: 300, unit: 's', least: 1, most: 300,
    help: 'The longest that a container which keeps crashing waits on this machine until it starts again (CrashLoopBackOff). With less it is back sooner once the cause is gone, and costs more until then.',
  },
  unusedImageSeconds: {
    name: 'unused-image-seconds', type: 'integer', default: 86_400, unit: 's', least: 1, most: 31_536_000,
    help: 'How long this machine keeps an image of `shoal deploy` that no workload and no revision names any more; at most ten minutes while its disk is nearly full. With more, `shoal undo` can bring back older workloads with their images; with less, the disk is free sooner.',
  },
} as const satisfies { readonly [key: string]: OptionSpec }
