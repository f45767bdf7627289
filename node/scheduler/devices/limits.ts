// The limits of the search for devices and of the wait for them, and what happens at each.

/**
 * Steps of the search on one Node: a step is one device that is looked at or tried for one request. At the bound the
 * Node is out for this attempt, and the Pod is told so. Kubernetes bounds the search by time instead; steps give the
 * same decision on every machine.
 */
export const nodeStepsMost = 100_000
/**
 * Steps for all Nodes of one attempt together. A Node gets at most a fifth of what is left, so a few hard ones leave
 * some for the others.
 */
export const attemptStepsMost = 500_000
export const nodeShareOfSteps = 1 / 5
/** So many units of a selector's cost count as one step. */
export const selectorCostPerStep = 20

/**
 * Devices that one attempt allocates for all claims of a Pod; one that needs more waits, and is told so. The search
 * recurses for each.
 */
export const podDevicesMost = 512

/** Selectors that are kept compiled, with their verdicts on devices; at the bound all are compiled anew. */
export const selectorsKept = 256

/** A new Pod waits so long for its claims to be made of templates before it is told that it does. */
export const claimsAwaitedMs = 2_000

/**
 * Longest wait for a driver to say that a device is ready for its Pod; then the device is given back, and the Pod is
 * tried again.
 */
export const deviceBindingMostMs = 600_000

/** Pause before a write to a claim is repeated whose outcome is unknown. */
export const claimWriteRetryMs = 1_000
/** How often a write to a claim begins anew because somebody else changed the claim; then the Pod is tried again. */
export const claimConflictsMost = 20
