// The limits of claims, classes and slices of devices. A write beyond one is refused with an Invalid status that names
// the field. The numbers are those of the Kubernetes API reference (resource.k8s.io/v1); drivers rely on them.

/**
 * Devices of one claim. A request for all devices counts as so many in a quota, and is not met where there are more.
 */
export const claimDevicesMost = 32
/**
 * Requests, constraints and configurations of a claim, each; selectors of a request or a class; configurations of a
 * class.
 */
export const claimItemsMost = 32
/** Alternatives of one request. */
export const alternativesMost = 8
/** Pods that use one claim; a further one waits. */
export const consumersMost = 256

/** The text of a selector, a driver's parameters, and what it says of a device: each as JSON, in bytes. */
export const textMostBytes = 10 * 1024
/** What a selector may cost for one device, in the units of the expression language. */
export const selectorCostMost = 1_000_000

/** Devices of a slice, and of one in which some have taints or consume counters. */
export const sliceDevicesMost = 128
export const sliceDevicesWithExtrasMost = 64
/** Attributes and capacities of a device together. */
export const propertiesMost = 32
export const taintsMost = 16
/** Conditions that a device waits for before its Pod is bound, and those by which it fails, each. */
export const bindingConditionsMost = 4
/** Counter sets of a slice; those that one device consumes of; counters in either. */
export const counterSetsMost = 8
export const consumedSetsMost = 2
export const countersMost = 32
/** Amounts that a policy lists as the valid ones. */
export const validValuesMost = 10

/**
 * Lengths in bytes: of a driver's name or a domain, of a pool's name, of a name behind a domain, of an attribute's
 * value.
 */
export const domainMostBytes = 63
export const poolNameMostBytes = 253
export const identifierMostBytes = 32
export const attributeMostBytes = 64

/** What a driver says of an allocated device: conditions, addresses, and the lengths of two names in bytes. */
export const deviceConditionsMost = 8
export const deviceAddressesMost = 16
export const interfaceNameMostBytes = 256
export const hardwareAddressMostBytes = 128
