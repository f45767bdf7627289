// The limits of what a Pod may hold, at each of which the write is refused with an Invalid status that names the field,
// and of what is told of one. The former are those of the Kubernetes API reference; clients rely on them.

/** All domains that a Pod searches in, with a blank between two. */
export const searchListMostBytes = 2048

/** `hostnameOverride`: what the kernel takes. */
export const hostnameOverrideMostBytes = 64

/** The name of an AppArmor profile. */
export const appArmorProfileMostBytes = 4095

/** Restart rules of a container. */
export const restartRulesMost = 20

/** Exit codes in one rule, of a container or of a Job. */
export const exitCodesMost = 255

/** What a device says of its health. */
export const healthMessageMostBytes = 1024

/** Warnings of one Pod or template. Further ones are left out. */
export const podWarningsMost = 100

/**
 * Earlier files of a volume, or definitions of a port, with which one is compared for a warning. A clash with a later
 * one goes untold.
 */
export const comparedItemsMost = 100
