// Known differences from the real server in what controllers and the scheduler do.
import type { KnownDifference } from './types.ts'

/** Of controllers and the scheduler. */
export const ofStories: readonly KnownDifference[] = [
  {
    because: 'meant',
    reason: 'The scheduler names the taint that keeps a Pod off, and `shoal why` makes a toleration of it.',
    inStories: true,
    where: /untolerated taint/,
    real: /(?<=taint)\(s\)/,
    ours: /(?<=taint) \{[^}]*\}/,
  },
  {
    because: 'meant',
    reason: 'The scheduler does not speak of claims of devices to a Pod that has none.',
    inStories: true,
    where: /nodes are available/,
    real: /no new claims to deallocate, /,
  },
  {
    because: 'meant',
    reason:
      'Where a claim holds a Pod back, the real scheduler ends its message with an inner error, and Shoal with what preemption could do.',
    inStories: true,
    where: /available: (pod has unbound|persistentvolumeclaim)/,
    real: /not found(?="?$)/,
    ours: /preemption: .* for scheduling\./,
  },
  {
    because: 'unmended',
    reason: "Endpoints do not carry the time of their last cause, which serves only kube-proxy's metrics.",
    inStories: true,
    where: /^Endpoint.*last-change-trigger-time/,
  },
  {
    because: 'unmended',
    reason: 'The empty EndpointSlice of a Service without Pods is replaced, not filled, so the next one counts from 1.',
    inStories: true,
    id: /^endpoints-(?!headless|by-hand)/,
    where: /^EndpointSlice .*: metadata\.generation/,
  },
  {
    because: 'meant',
    reason:
      'While a namespace waits for its Pods, it says that they remain. The real one says that all content is removed, and that this has failed.',
    inStories: true,
    id: /^namespace-deletion/,
    where: /^Namespace .*\[Namespace(ContentRemaining|DeletionContentFailure)\]/,
  },
  {
    because: 'meant',
    reason: 'A budget that selects Pods without an owner says so in fewer words, and without a Go struct.',
    inStories: true,
    where: /^Event .* UnmanagedPods/,
    real: /(?<=controllermanager: ).*/,
    ours: /(?<=controllermanager: ).*/,
  },
  {
    because: 'meant',
    reason: 'A Job of `kubectl create job --from=cronjob/NAME` is no cause for a warning.',
    inStories: true,
    where: /^Event CronJob .* UnexpectedJob/,
  },
  {
    because: 'meant',
    reason: 'A Pod whose volume is on one node only is marked, with the volume, to keep running without a quorum.',
    inStories: true,
    id: /^volume-first-consumer/,
    where: /^(Pod|PersistentVolume) .*: metadata\.annotations\.shoal\.dev\/(tied|unfenced) /,
  },
  {
    because: 'meant',
    reason: 'Shoal has the metrics API built in, and the real side has none.',
    inStories: true,
    id: /^autoscaler/,
    real: /unable to fetch metrics from [^"]*/,
    ours: /no metrics returned from resource metrics API/,
  },
  {
    because: 'newer',
    reason: 'A Job that is suspended loses its start time.',
    inStories: true,
    id: /^job-suspend/,
    where: /^Job .*: status\.startTime/,
  },
]
