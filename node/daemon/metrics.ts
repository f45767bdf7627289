// What every monitored program says of itself, under the names that Prometheus' own clients give it. The daemon is one
// process, so API server, kubelet, controllers and scheduler share these.
import { counter, gauge } from '../base/metrics.ts'

export const processorSeconds = counter('process_cpu_seconds_total', 'Processor time that the daemon has used.')

export const residentBytes = gauge('process_resident_memory_bytes', 'Memory that the daemon has in use.')

export const startedSeconds = gauge('process_start_time_seconds', 'When the daemon started, in seconds since 1970.')

export const openFiles = gauge('process_open_fds', 'Files and connections that the daemon has open.')

export const buildInfo = gauge(
  'kubernetes_build_info',
  'Always 1; the labels say which release of Kubernetes this build behaves like.',
  ['major', 'minor', 'git_version', 'platform'],
)

export const internalErrors = counter(
  'shoal_internal_errors_total',
  'Unexpected exceptions that were confined to one item of a loop. Each is a bug in Shoal.',
  ['loop'],
)
