// The part of the list in known-differences.ts that is about Pods and the kinds that make them.
import type { KnownDifference } from './known-differences.ts'

const newer: readonly Omit<KnownDifference, 'because'>[] = [
  {
    reason: 'A restart rule may restart all containers.',
    sorts: ['cause'], where: /restartPolicyRules\[\d+\]\.action$/, ours: /"RestartAllContainers"$/,
  },
  {
    reason: 'The restart rules of all init containers are checked.',
    id: /initContainers\[\d+\]\.restartPolicy/, sorts: ['cause', 'refused'], where: /initContainers\[\d+\]\.restartPolicy/,
  },
  {
    reason: 'More than 20 restart rules are too many, not too long.',
    sorts: ['cause'], where: /restartPolicyRules$/, real: /^Too long/, ours: /^Too many/,
  },
  {
    reason: 'A Pod with resources of its own can be resized, and the resize is checked as any other.',
    id: /^Pod\/sized \w+\/resize|^Pod\/\S+ \w+\/resize spec\.resources/, sorts: ['cause', 'accepted'],
  },
  {
    reason: 'Init containers can be resized.',
    id: /\/resize spec\.initContainers/, sorts: ['cause', 'accepted'], where: /^spec(\.initContainers\[\d+\])?$/,
  },
  {
    reason: 'A missing name of a CSI driver is not also malformed.',
    sorts: ['cause'], where: /\.csi\.driver$/, real: /^Invalid value: ""/, ours: /^$/,
  },
]

const meant: readonly Omit<KnownDifference, 'because'>[] = [
  {
    reason: "The refusal of a change to a Job's template names the fields that changed, and does not print the template as a Go struct.",
    id: /\bJob[/:]/, sorts: ['cause'], where: /^spec\.template$/, real: /field is immutable$/, ours: /"changed: .*field is immutable$/,
  },
  {
    reason: 'A field of a feature that is off is dropped with a warning, also from a status, and what held it stays.',
    id: /stopSignal|Statuses(\[\d+\])? = |lifecycle = /, sorts: ['object', 'cause', 'refused'], where: /stopSignal$|lifecycle$/,
  },
  {
    reason: 'A field of a feature that is off is dropped with a warning.',
    sorts: ['warning'], real: /^$/, ours: / was dropped: it belongs to the feature /,
  },
  {
    reason: 'Who writes through `resize` or `ephemeralcontainers` gains and takes no fields that the write ignores.',
    id: /^Pod\/\S+ \w+\/(resize|ephemeralcontainers) /, sorts: ['object'], where: /^metadata\.managedFields/,
  },
  {
    reason: 'Who writes only one of `podIP` and `podIPs`, or an empty list of metrics, does not own the list.',
    id: /\/status status\.(podIP|currentMetrics)/, sorts: ['object'], where: /^metadata\.managedFields/,
  },
  {
    reason: 'An empty list or map is the same as none: it is shown as `null`.',
    sorts: ['cause'], real: /^Invalid value: .*(\[\]|\{\})/, ours: /^Invalid value: .*null/, id: / = (absent|empty)$/,
  },
  {
    reason: 'An empty list or map is the same as none, so it is not refused where none is right.',
    id: /(ephemeralContainers\[\d+\]\.(ports|resizePolicy|restartPolicyRules)|spec\.overhead|\.policies) = empty$|^ControllerRevision\/\S+ \w+ data = \[\]$/,
    sorts: ['cause', 'accepted'],
  },
  {
    reason: "Empty `resources` of a Pod leave its class to its containers; Kubernetes calls it BestEffort whatever they request.",
    id: /spec\.resources/, sorts: ['object'], where: /^status\.qosClass$/, real: /BestEffort/,
  },
  {
    reason: 'A refused Pod gets no warning of its AppArmor annotation.',
    id: /^Pod\/annotated /, sorts: ['warning'], real: /apparmor.*deprecated since v1\.30/, ours: /^$/,
  },
  {
    reason: "The faults of a Pod's AppArmor annotation come in another order.",
    id: /^Pod\/annotated /, sorts: ['order'], real: /apparmor/,
  },
  {
    reason: 'A Pod gets at most 100 warnings.',
    id: / = 33 items$/, sorts: ['warning'], real: /duplicate port|null labelSelector/, ours: /^$/,
  },
  {
    reason: 'A malformed address in a status is not also an internal error.',
    sorts: ['cause'], real: /^Internal error: failed to check for dual stack/, ours: /^$/,
  },
  {
    reason: 'A name that could not be in a path is not found or invalid, and no error of an inner client.',
    id: /spec\.(runtimeClassName|serviceAccount(Name)?) = /, sorts: ['code', 'message'], real: /invalid resource name|resource name may not be empty/,
  },
  {
    reason: 'A mapping of an extended resource that is listed twice is told of in all its fields.',
    sorts: ['cause'], where: /requestMappings\[\d+\]\.requestName$/, real: /^$/, ours: /^Duplicate/,
  },
  {
    reason: 'The warnings of a changed ReplicationController are about its new template; those of Kubernetes about its old one.',
    id: /^ReplicationController\/\S+ (?!create|apply-new)\w+ spec\.template/, sorts: ['warning'], real: /^$/,
  },
  {
    reason: 'The key of a ReplicationController in the store has the name of its resource.',
    sorts: ['message'], real: /Key: \/controllers\//, ours: /Key: \/replicationcontrollers\//,
  },
  {
    reason: 'A Job whose name cannot be a label is told so for its own labels too, which are those of its template.',
    id: /\bJob[/:]/, sorts: ['cause'], where: /^metadata\.labels$/, real: /^$/,
  },
  {
    reason: 'A Job that gives up its manual selector is told of all four labels that it lacks.',
    id: /^Job\/\S+ \w+ spec\.manualSelector/, sorts: ['cause'], where: /labels\[batch\.kubernetes\.io\//, real: /^$/,
  },
  {
    reason: 'An Indexed Job with a success policy and without `completions` is invalid; the real server breaks off.',
    id: /^Job\/indexed /, sorts: ['code'], real: /^500 /, ours: /^422 /,
  },
  {
    reason: 'The options of an eviction are read as those of a deletion: an empty one is none, and a wrong `dryRun` is invalid, not an internal error.',
    id: /^Eviction\/.* deleteOptions\.(dryRun|propagationPolicy = ""|preconditions\.resourceVersion = "")/, sorts: ['code', 'accepted'],
  },
  {
    reason: 'Two servers count their revisions each for itself.',
    id: /^Eviction\//, sorts: ['message'], real: /ResourceVersion in record/, ours: /ResourceVersion in record/,
  },
]

/** The entries. */
export const knownOfPods: readonly KnownDifference[] = [
  ...newer.map((entry): KnownDifference => ({ because: 'newer', ...entry })),
  ...meant.map((entry): KnownDifference => ({ because: 'meant', ...entry })),
]
