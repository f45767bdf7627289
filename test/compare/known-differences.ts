// The one list of what Shoal answers otherwise than the real server of 1.34, on purpose or because it speaks 1.36. An entry is as
// narrow as it can be; one that matches nothing in a whole run fails that run.
import type { Difference, DifferenceSort } from './differences.ts'
import { knownOfPods } from './known-of-pods.ts'

/** Matches a difference if all of its patterns do. */
export interface KnownDifference {
  /** `meant`: Shoal does it otherwise on purpose. `newer`: Kubernetes 1.35 or 1.36 does what Shoal does. */
  readonly because: 'meant' | 'newer'
  readonly reason: string
  /** Set if it is met in the controllers' stories, and not in answers of the API server. */
  readonly inStories?: true
  /** Set if it is met only in the recordings. */
  readonly inRecordings?: true
  /** For the id of the case: `Pod/plain update spec.hostname = "a.b"`. */
  readonly id?: RegExp
  readonly sorts?: readonly DifferenceSort[]
  readonly where?: RegExp
  readonly real?: RegExp
  readonly ours?: RegExp
}

/** The list. */
export const knownDifferences: readonly KnownDifference[] = [
  {
    because: 'meant',
    reason: 'A patch that leaves no object of the kind is refused with what is wrong, and without a copy of the whole object.',
    sorts: ['cause'], where: /^patch$/, real: /^Invalid value: "(\{|map\[)/, ours: /^Invalid value: [a-z]/,
  },
  {
    because: 'meant',
    reason: 'A schema that says too much at its root is not printed whole in the refusal.',
    sorts: ['cause'], real: /^Invalid value: \{"ID":.*: only \[Description/, ours: /^Invalid value: only \[Description/,
  },
  {
    because: 'meant',
    reason: 'Where the real server panics and hangs up, Shoal answers.',
    id: /^CustomResourceDefinition/, sorts: ['code', 'accepted'], real: /^500 socket hang up$/,
  },
  {
    because: 'meant', inRecordings: true,
    reason: 'A custom resource with a status of the wrong type, which is dropped, has managers as any other.',
    id: /^create Widget:status$/, where: /^metadata\.managedFields$/,
  },
  {
    because: 'meant', inRecordings: true,
    reason: 'A custom resource of another version is refused without warnings about its fields.',
    id: /^create Widget:apiVersion$/, sorts: ['warning'],
  },
  {
    because: 'meant', inRecordings: true,
    reason: 'An Ingress that takes up a further host notes since when it has it.',
    id: /^strategic-ingress/, ours: /shoal\.dev\/hosts-since/,
  },
  {
    because: 'meant', reason: 'Of the syntax errors of an expression Shoal names the first; the real parser goes on, and names those that follow from it.',
    sorts: ['cause'], real: /Syntax error.*\\nERROR: .*Syntax error/, ours: /Syntax error/,
  },
  {
    because: 'newer', reason: "1.34 names the namespace of a webhook's Service if its name is missing, and the other way round.",
    id: /clientConfig\.service\.name(space)? = /, sorts: ['cause'], where: /clientConfig\.service\.name(space)?$/,
  },
  {
    because: 'meant',
    reason: 'A cause that Kubernetes finds twice is listed once. The message is the same.',
    sorts: ['repeated'],
  },
  {
    because: 'meant',
    reason: 'A field that has no effect in Shoal gets a warning.',
    sorts: ['warning'], real: /^$/, ours: /(has no effect|is not supported) in Shoal/,
  },
  {
    because: 'meant',
    reason: 'A text of the wrong type is said to want a `string`, where Kubernetes names its own type for that text.',
    sorts: ['message', 'cause'], real: /cannot unmarshal .* of type (\[\]|map\[[\w.]+\])?\w+\.[\w.]+$/s, ours: /cannot unmarshal .* of type (\[\]|map\[string\].*)?(string|resource\.Quantity)$/s,
  },
  {
    because: 'meant',
    reason: 'The refusal of a change to a fixed spec has no line-by-line difference of Go structs at its end.',
    sorts: ['cause'], real: /^Forbidden: .*(may not|immutable).*\n@@ /, ours: /^Forbidden: .*(may not|immutable)/,
  },
  {
    because: 'meant',
    reason: 'A patch that names another `uid` is a conflict (409), as an update is, and not invalid (422).',
    id: / metadata\.uid = |uid/, sorts: ['code'], real: /^422 .*metadata\.uid: .*field is immutable/, ours: /^409 .*UID in precondition/,
  },
  {
    because: 'meant', reason: "The scheduler names the taint that keeps a Pod off, and `shoal why` makes a toleration of it.",
    inStories: true, where: /untolerated taint/, real: /(?<=taint)\(s\)/, ours: /(?<=taint) \{[^}]*\}/,
  },
  {
    because: 'meant', reason: 'The scheduler does not speak of claims of devices to a Pod that has none.',
    inStories: true, where: /nodes are available/, real: /no new claims to deallocate, /,
  },
  {
    because: 'meant', reason: 'Where a claim holds a Pod back, the real scheduler ends its message with an inner error, and Shoal with what preemption could do.',
    inStories: true, where: /available: (pod has unbound|persistentvolumeclaim)/, real: /not found(?="?$)/, ours: /preemption: .* for scheduling\./,
  },
  {
    because: 'meant', reason: "Endpoints do not carry the time of their last cause, which serves only kube-proxy's metrics.",
    inStories: true, where: /^Endpoint.*last-change-trigger-time/,
  },
  {
    because: 'meant', reason: 'The empty EndpointSlice of a Service without Pods is replaced, not filled, so the next one counts from 1.',
    inStories: true, id: /^endpoints-(?!headless|by-hand)/, where: /^EndpointSlice .*: metadata\.generation/,
  },
  {
    because: 'meant', reason: 'While a namespace waits for its Pods, it says that they remain. The real one says that all content is removed, and that this has failed.',
    inStories: true, id: /^namespace-deletion/, where: /^Namespace .*\[Namespace(ContentRemaining|DeletionContentFailure)\]/,
  },
  {
    because: 'meant', reason: 'A budget that selects Pods without an owner says so in fewer words, and without a Go struct.',
    inStories: true, where: /^Event .* UnmanagedPods/, real: /(?<=controllermanager: ).*/, ours: /(?<=controllermanager: ).*/,
  },
  {
    because: 'meant', reason: 'A Job of `kubectl create job --from=cronjob/NAME` is no cause for a warning.',
    inStories: true, where: /^Event CronJob .* UnexpectedJob/,
  },
  {
    because: 'meant', reason: 'Shoal has the metrics API built in, and the real side has none.',
    inStories: true, id: /^autoscaler/, real: /unable to fetch metrics from [^"]*/, ours: /no metrics returned from resource metrics API/,
  },
  {
    because: 'newer', reason: 'A Job that is suspended loses its start time.',
    inStories: true, id: /^job-suspend/, where: /^Job .*: status\.startTime/,
  },
  ...knownOfPods,
]

/** The entry that explains a difference in the case or story with this id. */
export function explanationOf(id: string, difference: Difference): KnownDifference | undefined {
  return knownDifferences.find((known) =>
    (known.sorts?.includes(difference.sort) ?? true)
    && (known.id?.test(id) ?? true)
    && (known.where?.test(difference.where) ?? true)
    && (known.real?.test(difference.real) ?? true)
    && (known.ours?.test(difference.ours) ?? true))
}
