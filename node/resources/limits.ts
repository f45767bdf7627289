// The limits of what an object may hold, and what happens at each: the write is refused with an Invalid status that names
// the field. The numbers are those of the Kubernetes API reference; clients rely on them.

/** All annotations of an object together, keys and values, in bytes. */
export const annotationsMostBytes = 256 * 1024

/** Data of a ConfigMap or a Secret together, in bytes. */
export const dataMostBytes = 1024 * 1024

/** Endpoints of one EndpointSlice. */
export const sliceEndpointsMost = 1000

/** Ports of one EndpointSlice. */
export const slicePortsMost = 20000

/** Addresses of one endpoint of a slice. */
export const endpointAddressesMost = 100

/** Zones, and Nodes, that one endpoint of a slice may be meant for. */
export const endpointHintsMost = 8

/** Name servers of a Pod's DNS configuration. */
export const nameServersMost = 3

/** Search domains of a Pod's DNS configuration. */
export const searchDomainsMost = 32

/** Candidates that are tried at random before the range is searched from its start. */
export const allocationTries = 32

/** Parallelism of an Indexed Job. */
export const indexedParallelismMost = 100_000

/** Rules of a Job's success policy. */
export const successPolicyRulesMost = 20

/** Length of a CronJob's name: what it adds for its Jobs must fit into a label. */
export const cronJobNameMost = 52

/** Parameters of a StorageClass: how many, and keys and values together in bytes. */
export const classParametersMost = 512
export const classParametersMostBytes = 256 * 1024

/** What an attacher may write into a VolumeAttachment, in bytes: for the node plugin, and of one error. */
export const attachmentMetadataMostBytes = 256 * 1024
export const attachErrorMostBytes = 1024

/** What is told of all that is wrong with one object. A body of some megabytes can have a million mistakes, each of which takes a sentence. */
export const findingsMost = 1_000

/** Fields that are named when an update changes what is fixed. Further ones are counted. */
export const changedFieldsShown = 5

/** A refusal has a diff of two values of so many characters together, if it is found in so many steps. Otherwise it names the fields. */
export const diffedCharactersMost = 64 * 1024
export const diffStepsMost = 500_000
