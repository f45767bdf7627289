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
    help: 'Sysctls that Pods may set on this machine besides the safe ones, such as kernel.msg*,net.core.somaxconn. A Pod that sets another one fails with SysctlForbidden. Kubernetes calls them unsafe because one Pod may harm others with them.',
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
    help: 'What Pods do not get of this machine, because the system and Shoal need it, such as memory=1Gi,cpu=500m,ephemeral-storage=5Gi,pid=2000. Unless named, 256Mi and 5% of memory are reserved (at most 2Gi), and a quarter of the process ids (at most 8192). Raise it if other programs run on the machine.',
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
    help: 'Pods are evicted when less than this is left, such as memory.available<200Mi,nodefs.available<15%; 0 turns a signal off. Unless named: 100Mi of memory, 1Gi and 100000 inodes of a disk, 2000 process ids; less on small machines. With more, Pods go sooner, and the machine has more time.',
  },
  evictionTransitionSeconds: {
    name: 'eviction-pressure-transition-seconds',
    type: 'integer',
    default: 300,
    unit: 's',
    least: 0,
    most: 86_400,
    help: 'How long a Node keeps MemoryPressure, DiskPressure or PIDPressure after the shortage is over. With less it takes Pods again sooner, also the one that caused it.',
  },
  podMaxPids: {
    name: 'pod-max-pids',
    type: 'integer',
    default: 0,
    unit: 'processes',
    least: -1,
    most: 4_194_304,
    help: "Processes and threads that one Pod may have; beyond that it cannot start more. 0 is 30% of the machine's process ids, at most 16384; -1 is no limit of its own.",
  },
  maxRestartDelaySeconds: {
    name: 'max-restart-delay-seconds',
    type: 'integer',
    default: 300,
    unit: 's',
    least: 1,
    most: 300,
    help: 'The longest that a container which keeps crashing waits on this machine until it starts again (CrashLoopBackOff). With less it is back sooner once the cause is gone, and costs more until then.',
  },
  logRetentionHours: {
    name: 'log-retention-hours',
    type: 'integer',
    default: 168,
    unit: 'h',
    least: 0,
    most: 8_760,
    help: 'How long this machine keeps the logs of deleted Pods and restarted containers for `shoal logs --since`. 0 keeps none, and deletes those that it has.',
  },
  logRetentionMib: {
    name: 'log-retention-mib',
    type: 'integer',
    default: 512,
    unit: 'MiB',
    least: 1,
    most: 1_048_576,
    help: 'The disk space for the compressed logs of deleted Pods and restarted containers. Beyond it, the workload that takes the most loses its oldest logs.',
  },
  unusedImageSeconds: {
    name: 'unused-image-seconds',
    type: 'integer',
    default: 86_400,
    unit: 's',
    least: 1,
    most: 31_536_000,
    help: 'How long this machine keeps an image of `shoal deploy` that no workload and no revision names any more; at most ten minutes while its disk is nearly full. With more, `shoal undo` can bring back older workloads with their images; with less, the disk is free sooner.',
  },
} as const satisfies { readonly [key: string]: OptionSpec }
