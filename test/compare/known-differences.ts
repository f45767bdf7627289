// The one list of what Shoal answers otherwise than the real server of 1.34: on purpose, because it speaks 1.36, or because nobody has
// mended it. An entry is as narrow as it can be; one that matches nothing in a whole run fails that run.
import type { Difference, DifferenceSort } from './differences.ts'

/** Matches a difference if all of its patterns do. */
export interface KnownDifference {
  /**
   * `meant`: Shoal's answer serves users better. `newer`: Kubernetes 1.35 or 1.36 does what Shoal does. `unmended`: Kubernetes is merely not
   * imitated, which counts against the goal.
   */
  readonly because: 'meant' | 'newer' | 'unmended'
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
  /** Both sides must be the same after this. */
  readonly alike?: (text: string) => string
}

/** Of all kinds, and of those that have few entries. */
const ofWrites: readonly KnownDifference[] = [
  {
    because: 'meant',
    inRecordings: true,
    reason:
      'A patch that leaves no object of the kind is refused with what is wrong, and without a copy of the whole object.',
    sorts: ['cause'],
    where: /^patch$/,
    real: /^Invalid value: "(\{|map\[)/,
    ours: /^Invalid value: [a-z]/,
  },
  {
    because: 'meant',
    reason: 'A schema that says too much at its root is not printed whole in the refusal.',
    sorts: ['cause'],
    real: /^Invalid value: \{"ID":.*: only \[Description/,
    ours: /^Invalid value: only \[Description/,
  },
  {
    because: 'meant',
    reason: 'Where the real server panics and hangs up, Shoal answers.',
    id: /^CustomResourceDefinition/,
    sorts: ['code', 'accepted'],
    real: /^500 socket hang up$/,
  },
  {
    because: 'unmended',
    inRecordings: true,
    reason: 'A custom resource with a status of the wrong type, which is dropped, has managers as any other.',
    id: /^create Widget:status$/,
    where: /^metadata\.managedFields$/,
  },
  {
    because: 'unmended',
    inRecordings: true,
    reason: 'A custom resource of another version is refused without warnings about its fields.',
    id: /^create Widget:apiVersion$/,
    sorts: ['warning'],
  },
  {
    because: 'meant',
    reason: 'An Ingress that takes up a further host notes since when it has it.',
    where: /^metadata\.annotations/,
    ours: /shoal\.dev\/hosts-since/,
  },
  {
    because: 'unmended',
    reason:
      'Of the syntax errors of an expression Shoal names the first, in the words of its own parser; the real one goes on.',
    sorts: ['cause'],
    real: /Syntax error/,
    ours: /Syntax error/,
  },
  {
    because: 'newer',
    reason: "1.34 names the namespace of a webhook's Service if its name is missing, and the other way round.",
    id: /clientConfig\.service\.name(space)? = /,
    sorts: ['cause'],
    where: /[cC]lientConfig\.service\.name(space)?$/,
  },
  {
    because: 'unmended',
    reason:
      'Some causes are listed less often than in Kubernetes, which finds them several times. The message is the same.',
    sorts: ['repeated'],
  },
  {
    because: 'meant',
    reason: 'A field that has no effect in Shoal gets a warning.',
    sorts: ['warning'],
    real: /^$/,
    ours: /(has no effect|is not supported) in Shoal/,
  },
  {
    because: 'unmended',
    reason: 'A patch that names another `uid` is a conflict (409), as an update is, and not invalid (422).',
    id: / metadata\.uid = |uid/,
    sorts: ['code'],
    real: /^422 .*metadata\.uid: .*field is immutable/,
    ours: /^409 .*UID in precondition/,
  },
  {
    because: 'unmended',
    reason: 'An empty list or map is the same as none: a refusal shows it as `null`.',
    sorts: ['cause', 'object'],
    alike: (text) => text.replaceAll(/\[\]|\{\}/g, 'null'),
  },
  {
    because: 'unmended',
    reason: 'An empty list is the same as none: nobody owns it.',
    id: / = (empty|absent)$|^(csinode|endpointslice-bare)$/,
    where: /^metadata\.managedFields/,
    real: /^\{\}$|"f:(drivers|currentMetrics|devices|endpoints|rules|limits)":\{\}/,
    ours: /^$/,
  },
  {
    because: 'meant',
    reason: 'An object with an item that lacks its key keeps its managers. Kubernetes drops them all.',
    sorts: ['object'],
    where: /^metadata\.managedFields$/,
    real: /^$/,
    id: /secrets|imagePullSecrets|conditions|\[null\]$/,
  },
  {
    because: 'meant',
    reason: 'The faults of an applied configuration come in its order; in Kubernetes, in any.',
    sorts: ['message'],
    real: /^failed to create typed patch object/,
    alike: (text) => text.split('\n').toSorted().join(),
  },
  {
    because: 'meant',
    reason:
      'An applied value that cannot be read is a bad request (400), and no error of the server (500) or a number that wraps around.',
    id: / apply/,
    sorts: ['code', 'refused'],
    ours: /^400 .*(cannot unmarshal|parsing time|quantit|base64)/,
  },
  {
    because: 'meant',
    reason: 'An apply cannot create an object that is being deleted.',
    id: / apply-new metadata\.deletion/,
    where: /^metadata\.deletion(Timestamp|GracePeriodSeconds)$/,
  },
  {
    because: 'unmended',
    reason: 'A conflict of uids names the key of the object by its resource; some have other keys in etcd.',
    sorts: ['message'],
    real: /UID in precondition/,
    alike: (text) => text.replace(/^.*(?=Precondition failed)/, ''),
  },
  {
    because: 'unmended',
    reason: 'An apply to a scale meets the owner of the replicas under the name `before-first-apply`.',
    id: /^Scale.* apply\/scale|^apply.*scale/,
    sorts: ['cause'],
    ours: /before-first-apply/,
  },
  {
    because: 'meant',
    reason:
      'The status of a TokenReview is never the one that was sent, and a token with a space in front is wrong, not anonymous.',
    id: /^TokenReview\/ create (status|spec\.token = " a")/,
    where: /^status/,
  },
  {
    because: 'unmended',
    reason: 'A label selector in an access review is not read, since no rule weighs it.',
    id: /Review.*labelSelector/,
    where: /^status\.evaluationError$/,
  },
  {
    because: 'meant',
    reason: 'Tokens are for the audience that kubeadm sets, and last a year at most.',
    id: /^TokenRequest\/.* spec(\.audiences.*|\.expirationSeconds)? = /,
    sorts: ['object', 'warning'],
    ours: /cluster\.local|31536000/,
  },
  {
    because: 'meant',
    reason: 'A custom resource of the wrong type is not also told that its replicas cannot be read.',
    id: /^Widget.* = wrong type$/,
    sorts: ['cause'],
    real: /accessor error|must be an object for an array/,
    ours: /^$/,
  },
  {
    because: 'meant',
    reason: 'The faults in the status of a custom resource have their whole path.',
    id: /^Widget\/\S+ \w+\/status /,
    sorts: ['cause'],
    alike: (text) => text.replace(/: status\.?(?=\S* in body)/, ': '),
  },
  {
    because: 'meant',
    reason: 'Conflicts with several managers come in the order of the message; in Kubernetes, in any.',
    id: /apply/,
    sorts: ['order'],
    real: /^\./,
  },
  {
    because: 'newer',
    reason: 'The formats `k8s-short-name` and `k8s-long-name` are checked.',
    id: /^Widget.* spec\.(short|long)Name = /,
    sorts: ['refused', 'cause'],
  },
]

/** Of Pods and the kinds that make them. */
const ofPods: readonly KnownDifference[] = [
  {
    because: 'newer',
    reason: 'A restart rule may restart all containers.',
    sorts: ['cause'],
    where: /restartPolicyRules\[\d+\]\.action$/,
    ours: /"RestartAllContainers"$/,
  },
  {
    because: 'newer',
    reason: 'The restart rules of all init containers are checked.',
    id: /initContainers\[\d+\]\.restartPolicy/,
    sorts: ['cause', 'refused'],
    where: /initContainers\[\d+\]\.restartPolicy/,
  },
  {
    because: 'newer',
    reason: 'More than 20 restart rules are too many, not too long.',
    sorts: ['cause'],
    where: /restartPolicyRules$/,
    real: /^Too long/,
    ours: /^Too many/,
  },
  {
    because: 'newer',
    reason: 'A Pod with resources of its own can be resized, and the resize is checked as any other.',
    id: /^Pod\/sized \w+\/resize|^Pod\/\S+ \w+\/resize spec\.resources/,
    sorts: ['cause', 'accepted'],
  },
  {
    because: 'newer',
    reason: 'Init containers can be resized.',
    id: /\/resize spec\.initContainers/,
    sorts: ['cause', 'accepted'],
    where: /^spec(\.initContainers\[\d+\])?$/,
  },
  {
    because: 'meant',
    reason:
      "The refusal of a change to a Job's template names the fields that changed, and does not print the template as a Go struct.",
    id: /\bJob[/:]/,
    sorts: ['cause'],
    where: /^spec\.template$/,
    real: /field is immutable$/,
    ours: /"changed: .*field is immutable$/,
  },
  {
    because: 'meant',
    reason: 'A field of a feature that is off is dropped from a status too, with a warning.',
    id: /\/status status\./,
    sorts: ['object'],
    where: /Statuses\[\d+\]\.stopSignal$/,
  },
  {
    because: 'meant',
    reason: 'A field of a feature that is off is dropped with a warning.',
    sorts: ['warning'],
    real: /^$/,
    ours: / (was dropped: it|has no effect: its namespace) belongs to the feature /,
  },
  {
    because: 'unmended',
    reason: 'An empty `overhead` is the same as none, so it is not refused.',
    id: /spec\.overhead( = empty|\.cpu = absent)$/,
    sorts: ['cause', 'accepted'],
  },
  {
    because: 'meant',
    reason:
      'Empty `resources` of a Pod leave its class to its containers; Kubernetes calls it BestEffort whatever they request.',
    id: /spec\.resources/,
    sorts: ['object'],
    where: /^status\.qosClass$/,
    real: /BestEffort/,
  },
  {
    because: 'unmended',
    reason: 'A refused Pod gets no warning of its AppArmor annotation.',
    id: /^Pod\/annotated /,
    sorts: ['warning'],
    real: /apparmor.*deprecated since v1\.30/,
    ours: /^$/,
  },
  {
    because: 'unmended',
    reason: "The faults of a Pod's AppArmor annotation come in another order.",
    id: /^Pod\/annotated /,
    sorts: ['order'],
    real: /apparmor/,
  },
  {
    because: 'meant',
    reason: 'A Pod gets at most 100 warnings.',
    id: / = 33 items$/,
    sorts: ['warning'],
    real: /duplicate port|null labelSelector/,
    ours: /^$/,
  },
  {
    because: 'meant',
    reason: 'A malformed address in a status is not also an internal error.',
    sorts: ['cause'],
    real: /^Internal error: failed to check for dual stack/,
    ours: /^$/,
  },
  {
    because: 'meant',
    reason: 'A name that could not be in a path is not found or invalid, and no error of an inner client.',
    id: /spec\.(runtimeClassName|serviceAccount(Name)?) = /,
    sorts: ['code', 'message'],
    real: /invalid resource name|resource name may not be empty/,
  },
  {
    because: 'unmended',
    reason: 'A mapping of an extended resource that is listed twice is told of in all its fields.',
    sorts: ['cause'],
    where: /requestMappings\[\d+\]\.requestName$/,
    real: /^$/,
    ours: /^Duplicate/,
  },
  {
    because: 'meant',
    reason:
      'The warnings of a changed ReplicationController are about its new template; those of Kubernetes about its old one.',
    id: /^ReplicationController\/\S+ (?!create|apply-new)\w+ spec\.template/,
    sorts: ['warning'],
    real: /^$/,
  },
  {
    because: 'unmended',
    reason: 'A Job whose name cannot be a label is told so for its own labels too, which are those of its template.',
    id: /\bJob[/:]/,
    sorts: ['cause'],
    where: /^metadata\.labels$/,
    real: /^$/,
  },
  {
    because: 'unmended',
    reason: 'A Job that gives up its manual selector is told of all four labels that it lacks.',
    id: /^Job\/\S+ \w+ spec\.manualSelector/,
    sorts: ['cause'],
    where: /labels\[batch\.kubernetes\.io\//,
    real: /^$/,
  },
  {
    because: 'meant',
    reason: 'An Indexed Job with a success policy and without `completions` is invalid; the real server breaks off.',
    id: /^Job\/indexed /,
    sorts: ['code'],
    real: /^500 /,
    ours: /^422 /,
  },
  {
    because: 'unmended',
    reason:
      'The options of an eviction are read as those of a deletion: an empty policy is none, and a wrong `dryRun` is invalid, not an internal error.',
    id: /^Eviction\/.* deleteOptions\.(dryRun|propagationPolicy = "")/,
    sorts: ['code', 'accepted'],
  },
]

/** Of Services, volumes, Nodes and the sharing of the API server. */
const ofNetworksAndStorage: readonly KnownDifference[] = [
  {
    because: 'meant',
    reason:
      'A Node gets its ranges when it is made, not later from a controller, and keeps them if an update leaves them out.',
    id: /^Node\/\S+ \S+ spec(\.podCIDRs?(\[0\])?)? = |^node$/,
    sorts: ['object', 'accepted', 'cause'],
    where: /(spec\.|f:)podCIDRs?$/,
  },
  {
    because: 'unmended',
    reason: 'A new Node is tainted by its conditions alone, not as not ready until a controller has seen them.',
    sorts: ['object'],
    where: /^spec\.taints$/,
    real: /node\.kubernetes\.io\/not-ready/,
  },
  {
    because: 'meant',
    reason: 'A port for health checks must be in the range of node ports.',
    sorts: ['refused'],
    where: /^spec\.healthCheckNodePort$/,
    ours: /not in the valid range/,
  },
  {
    because: 'meant',
    inRecordings: true,
    reason: 'A dry run of a Service is refused for an address or a port that it could not get.',
    id: /^create Service:/,
    sorts: ['refused'],
    ours: /already allocated|not in the valid range/,
  },
  {
    because: 'meant',
    reason:
      'Two ports that would share a node port are invalid, and no error of the server. The node port is drawn by lot.',
    id: /^Service\/\S+ \S+ spec\.ports/,
    sorts: ['code', 'cause'],
    real: /^500 duplicate nodePort|^Duplicate value: 3\d{4}$/,
  },
  {
    because: 'unmended',
    reason:
      'A change to what is fixed in a claim or a volume is refused with all its faults; Kubernetes leaves one out.',
    id: /^PersistentVolume(Claim)?\/\S+ (?!create)\S+ spec\.(dataSource(Ref)?\.apiGroup|nodeAffinity|resources\.requests)/,
    sorts: ['cause'],
    real: /^$/,
  },
  {
    because: 'meant',
    inRecordings: true,
    reason: 'No FlowSchema is mandatory, so none has a fixed spec.',
    id: /^create FlowSchema:metadata\.name/,
    sorts: ['accepted'],
    real: /must equal the fixed value/,
  },
  {
    because: 'unmended',
    reason: 'Of a ServiceCIDR, who writes the spec owns nothing of the status, and the reverse.',
    id: /^ServiceCIDR\/\S+ (\w+\/status spec|(create|apply-new) status)/,
    sorts: ['object'],
    where: /^metadata\.managedFields/,
  },
]

/** Of controllers and the scheduler. */
const ofStories: readonly KnownDifference[] = [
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

/** Of classes, claims, templates and slices of devices. */
const ofDevices: readonly KnownDifference[] = [
  {
    because: 'newer',
    reason: 'A slice without devices leaves the field out.',
    id: /^ResourceSlice\//,
    sorts: ['object'],
    where: /^spec\.devices$|f:spec\.f:devices$/,
    real: /^(null|\{\})$/,
  },
  {
    because: 'newer',
    reason: 'Counters lie in slices of their own, which devices of the whole pool refer to, and have other limits.',
    id: /^ResourceSlice\/(\S+ \S+ spec\.(sharedCounters|devices\[0\]\.consumesCounters)|counters \S+ spec\.devices)/,
    sorts: ['accepted', 'refused', 'cause'],
    where: /^spec($|\.sharedCounters$|\.devices\[0\]($|\.consumesCounters))/,
  },
  {
    because: 'newer',
    reason: 'A device has up to 16 taints, and their effect may be None.',
    id: /^Resource(Slice|Claim|ClaimTemplate)\/.*(taints|tolerations)/,
    sorts: ['cause'],
    ours: /, "None"$|at most 16 items$/,
  },
  {
    because: 'newer',
    reason: 'The items of a list of a claim, a class or a slice are not checked if it has too many.',
    id: /^(DeviceClass|Resource(Slice|Claim|ClaimTemplate))\/.* = 33 items$/,
    sorts: ['cause'],
    where: /\[\d+\][^[]*$/,
  },
  {
    because: 'meant',
    reason: 'The step of a range of capacity must be above zero. The real server divides by it.',
    id: /^ResourceSlice\/.*validRange\.step = /,
    ours: /must be greater than zero/,
  },
  {
    because: 'unmended',
    reason: 'A message about a claim or a slice shows a list that was sent empty as null.',
    id: /^Resource(Slice|Claim|ClaimTemplate)\//,
    sorts: ['cause'],
    real: /(?<=[: ])\[\](?=[,:}])/,
    ours: /(?<=[: ])null(?=[,:}])/,
  },
]

/** The list. */
export const knownDifferences: readonly KnownDifference[] = [
  ...ofDevices,
  ...ofWrites,
  ...ofPods,
  ...ofNetworksAndStorage,
  ...ofStories,
]

/** The entry that explains a difference in the case or recording with this id. */
export function explanationOf(
  id: string,
  difference: Difference,
  list = knownDifferences,
): KnownDifference | undefined {
  return list.find(
    (known) =>
      known.inStories !== true &&
      (known.sorts?.includes(difference.sort) ?? true) &&
      (known.id?.test(id) ?? true) &&
      (known.where?.test(difference.where) ?? true) &&
      (known.real?.test(difference.real) ?? true) &&
      (known.ours?.test(difference.ours) ?? true) &&
      known.alike?.(difference.real) === known.alike?.(difference.ours),
  )
}
