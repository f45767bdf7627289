// What the kubelet counts and measures, declared once; telemetry registers it and docs/metrics.md lists it. Names and labels are those
// of the reference's kubelet wherever it has the same figure, so that rules and dashboards for Kubernetes find it.
import { counter, gauge, histogram } from '../base/metrics.ts'
import { archivesAtOnce } from './limits.ts'

const usualSeconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

export const nodeName = gauge('kubelet_node_name', 'Always 1; the label names the Node.', ['node'])

export const podsRunning = gauge('kubelet_running_pods', 'Pods that this kubelet takes care of.')

export const uniquePods = gauge('kubelet_unique_pods', 'Pods of this kubelet that must be unique and run only under the lease of this peer.')

export const uniqueStops = counter('kubelet_unique_pod_stops_total', 'Pods that must be unique and were stopped because the lease of this peer had ended.')

export const containersRunning = gauge('kubelet_running_containers', 'Containers in the runtime by state: created, running, exited, unknown.', ['container_state'])

export const containersTerminated = counter(
  'kubelet_terminated_containers_total', 'Containers that have exited.', ['container_type', 'exit_code', 'reason'],
)

export const userNamespaceStarts = counter(
  'kubelet_started_user_namespaced_pods_total', 'Attempts to start a Pod in a user namespace.',
)

export const userNamespaceErrors = counter(
  'kubelet_started_user_namespaced_pods_errors_total',
  'Attempts to start a Pod in a user namespace in which its sandbox or a container failed to start.',
)

export const startSeconds = histogram(
  'kubelet_pod_start_duration_seconds', 'Time from when the kubelet first saw a Pod until the Pod ran.',
  [0.5, 1, 2, 3, 4, 5, 6, 8, 10, 20, 30, 45, 60, 120, 180, 240, 300, 360, 480, 600, 900, 1200, 1800, 2700, 3600],
)

export const passSeconds = histogram(
  'kubelet_pod_worker_duration_seconds', 'Time of one pass over a Pod: its first one (create), a later one (sync), or one that ends it (kill).', usualSeconds, ['operation_type'],
)

export const relistSeconds = histogram('kubelet_pleg_relist_duration_seconds', 'Time to list what the container runtime has.', usualSeconds)

export const relistPauseSeconds = histogram('kubelet_pleg_relist_interval_seconds', 'Time from one such listing to the next.', usualSeconds)

export const archivesRefused = counter('shoal_image_archives_refused_total', `Image archives that this peer did not take or send, by cause: number (more than ${archivesAtOnce} at a time), size (no room on the disk).`, ['cause'])

export const runtimeCalls = counter('kubelet_runtime_operations_total', 'Calls to the container runtime.', ['operation_type'])

export const runtimeErrors = counter('kubelet_runtime_operations_errors_total', 'Calls to the container runtime that failed.', ['operation_type'])

export const runtimeSeconds = histogram(
  'kubelet_runtime_operations_duration_seconds', 'Time that the container runtime took to answer.',
  [0.005, 0.0125, 0.03125, 0.078125, 0.1953125, 0.48828125, 1.220703125, 3.0517578125, 7.62939453125, 19.073486328125, 47.6837158203125, 119.20928955078125], ['operation_type'],
)

export const cgroupSeconds = histogram('kubelet_cgroup_manager_duration_seconds', 'Time to weigh (update) or remove (destroy) the control groups of a Pod.', usualSeconds, ['operation_type'])

export const evictions = counter('kubelet_evictions', 'Pods that were evicted because their machine was short of something or they had passed a limit of disk space, by what was measured.', ['eviction_signal'])

export const signalAvailable = gauge('shoal_eviction_signal_available', 'What the machine has left: bytes of memory and of disks, inodes, process ids.', ['eviction_signal'])

export const signalThreshold = gauge('shoal_eviction_signal_threshold', 'With less than this left, Pods are evicted.', ['eviction_signal'])

export const devicePlugins = counter('kubelet_device_plugin_registration_total', 'How often device plugins have registered, by the resource that they serve.', ['resource_name'])

export const allocateSeconds = histogram('kubelet_device_plugin_alloc_duration_seconds', 'Time that a device plugin took to make devices ready for a container.', usualSeconds, ['resource_name'])

export const certificateSeconds = gauge('kubelet_certificate_manager_server_ttl_seconds', "How long the certificate of the kubelet's server is still valid.")

export const volumes = gauge('volume_manager_total_volumes', 'Volumes of Pods by state: those that Pods want (desired_state_of_world) and those that are set up (actual_state_of_world).', ['plugin_name', 'state'])

export const volumeSeconds = histogram(
  'storage_operation_duration_seconds', 'Time to set up a volume, or to look after one that is.', [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 25, 50, 120, 300, 600], ['volume_plugin', 'operation_name', 'status'],
)

const ofClaims = ['namespace', 'persistentvolumeclaim'] as const

export const claimCapacity = gauge('kubelet_volume_stats_capacity_bytes', 'Size of the file system that a claimed volume lies on. Local volumes share that of their machine.', ofClaims)

export const claimAvailable = gauge('kubelet_volume_stats_available_bytes', 'Free bytes of the file system that a claimed volume lies on.', ofClaims)

export const claimUsed = gauge('kubelet_volume_stats_used_bytes', 'Used bytes of the file system that a claimed volume lies on.', ofClaims)

export const claimInodes = gauge('kubelet_volume_stats_inodes', 'Files that the file system under a claimed volume can hold.', ofClaims)

export const claimInodesFree = gauge('kubelet_volume_stats_inodes_free', 'Files that can still be made on the file system under a claimed volume.', ofClaims)

export const claimInodesUsed = gauge('kubelet_volume_stats_inodes_used', 'Files on the file system under a claimed volume.', ofClaims)
