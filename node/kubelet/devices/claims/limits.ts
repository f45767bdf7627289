// The limits of the kubelet's work with claims of devices and their drivers, and what happens at each. The times are
// Kubernetes' own.

/** A driver has this long to prepare a claim or to undo that; then it is asked again. */
export const driverCallMs = 45_000
/** How often it is looked whether a driver still listens, and whether what it said of its devices is too old. */
export const driverLookMs = 5_000
/**
 * The slices of a driver that is away for so long are removed, so that no further Pod is sent to wait for it. An
 * upgrade is over sooner.
 */
export const driverAwayMs = 30_000
/** A device's health is unknown if its driver has not repeated it for so long, unless the driver names another time. */
export const healthValidMs = 30_000
/** Bytes of what a driver says of a device's health; the rest is cut off. */
export const healthMessageMostBytes = 1024
