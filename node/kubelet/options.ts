// The options of the kubelet, declared once: flags, environment, file and manual follow from them.
import type { OptionSpec } from '../base/options.ts'

/** A quantity such as 512Mi or 100m, or a share up to 100%. */
const amount = String.raw`(\d+(\.\d+)?([KMGT]i|[mkMGT])?|(100|\d\d?(\.\d+)?)%)`

export const kubeletOptions = {
  allowedUnsafeSysctls: {
    name: 'allowed-unsafe-sysctls',
    type: 'list',
    default: [],
    value: 'list',
    // Only those of which the kernel keeps a copy for each Pod; any other one would change the machine.
    items: {
      pattern: /^(kernel[./](sem$|shm|msg)|fs[./]mqueue[./]|net[./])[-_a-z0-9./]*\*?$/,
      expected:
        'a list of sysctls below kernel.shm, kernel.msg, kernel.sem, fs.mqueue and net, with * at the end for all that begin so',
    },
    help: 'Unsafe sysctls that Pods may set on this node, such as kernel.msg*,net.core.somaxconn. A Pod that sets any other unsafe sysctl fails with SysctlForbidden. Unsafe sysctls let one Pod affect others.',
  },
  systemReserved: {
    name: 'system-reserved',
    type: 'list',
    default: [],
    value: 'list',
    items: {
      pattern: new RegExp(`^(cpu|memory|ephemeral-storage|pid)=${amount}$`),
      expected: 'cpu, memory, ephemeral-storage or pid with an amount or a share, such as memory=512Mi or pid=10%',
    },
    help: 'The resources reserved for the system and Shoal, such as memory=1Gi,cpu=500m,ephemeral-storage=5Gi,pid=2000. The defaults are 256Mi plus 5% of memory (up to 2Gi), and a quarter of the process IDs (up to 8192). Raise them if the node runs other programs.',
  },
  evictionHard: {
    name: 'eviction-hard',
    type: 'list',
    default: [],
    value: 'list',
    items: {
      pattern: new RegExp(`^((memory|pid|nodefs|imagefs)\\.available|(nodefs|imagefs)\\.inodesFree)<${amount}$`),
      expected:
        'memory.available, pid.available, nodefs.available, nodefs.inodesFree, imagefs.available or imagefs.inodesFree with < and an amount or a share, such as memory.available<200Mi',
    },
    help: 'The thresholds for evicting Pods, such as memory.available<200Mi,nodefs.available<15%; 0 disables a signal. The defaults are 100Mi of memory, 1Gi and 100000 inodes per disk, and 2000 process IDs, or less on small nodes. Higher thresholds evict Pods sooner and give the node more time to recover.',
  },
  evictionTransitionSeconds: {
    name: 'eviction-pressure-transition-seconds',
    type: 'integer',
    default: 300,
    unit: 's',
    least: 0,
    most: 86_400,
    help: 'How long a node keeps MemoryPressure, DiskPressure or PIDPressure after the shortage ends. With a lower value it accepts Pods sooner, including the one that caused the shortage.',
  },
  maxPods: {
    name: 'max-pods',
    type: 'integer',
    default: 0,
    unit: 'Pods',
    least: 0,
    // Each node has a /24, whose other addresses are for the bridge, `shoal doctor`, and Pods that are being removed.
    most: 250,
    help:
      "The maximum number of Pods on this node. The node's Pod range, a /24, has room for 250. " +
      "0 keeps the node's current limit, which is 110 on a new node.",
  },
  podMaxPids: {
    name: 'pod-max-pids',
    type: 'integer',
    default: 0,
    unit: 'processes',
    least: -1,
    most: 4_194_304,
    help: "The maximum number of processes and threads per Pod. 0 means 30% of the node's process IDs, up to 16384; -1 means no limit per Pod.",
  },
  maxRestartDelaySeconds: {
    name: 'max-restart-delay-seconds',
    type: 'integer',
    default: 300,
    unit: 's',
    least: 1,
    most: 300,
    help: 'The maximum delay before a crashing container is restarted (CrashLoopBackOff). A lower value recovers sooner once the cause is fixed, but uses more resources until then.',
  },
  logRetentionHours: {
    name: 'log-retention-hours',
    type: 'integer',
    default: 168,
    unit: 'h',
    least: 0,
    most: 8_760,
    help: 'How long this node keeps the logs of deleted Pods and restarted containers for `shoal logs --since`. 0 disables this and deletes the stored logs.',
  },
  logRetentionMib: {
    name: 'log-retention-mib',
    type: 'integer',
    default: 512,
    unit: 'MiB',
    least: 1,
    most: 1_048_576,
    help: 'The disk space for the compressed logs of deleted Pods and restarted containers. When it is full, the workload that uses the most space loses its oldest logs.',
  },
  unusedImageSeconds: {
    name: 'unused-image-seconds',
    type: 'integer',
    default: 86_400,
    unit: 's',
    least: 1,
    most: 31_536_000,
    help: 'How long this node keeps an image from `shoal deploy` that no workload or revision uses; at most ten minutes if the disk is nearly full. A higher value lets `shoal undo` restore older workloads with their images, but uses more disk space.',
  },
} as const satisfies { readonly [key: string]: OptionSpec }
