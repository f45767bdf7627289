// The limits of the machinery of objects, and what happens at each.

/** Operations of one JSON patch; more are refused with 413. The number is the reference's. */
export const jsonPatchOperationsMost = 10_000

/** Bytes that the operations `copy` of one JSON patch copy together; a patch with more does not fit. The number is the reference's. */
export const jsonPatchCopiedBytesMost = 3 * 1024 * 1024

/** Items of lists that one JSON patch moves up or down by adding and removing others; a patch with more does not fit. */
export const jsonPatchMovesMost = 200_000_000

/** Levels of a body, and of what a JSON patch makes; deeper ones are refused with 400 and 422. The reference reads 10,000. */
export const nestingMost = 1_000

/** Entries of managers that update without apply; beyond it the oldest are merged into one entry. The number is the reference's. */
export const updateManagersMost = 10

/** Quantities that are remembered with their texts; then all are forgotten. */
export const rememberedQuantities = 1_000

/** Letters of a text that is remembered. */
export const rememberedQuantityLength = 32

/** Footprints in quotas that objects share in memory; then new ones are begun. */
export const sharedFootprints = 2_000

/** Letters of a footprint that is shared, as JSON. */
export const sharedFootprintLength = 2_048

/** Sets of owned fields that objects share in memory; then new ones are begun. */
export const sharedFieldSets = 1_000

/** Letters of a set that is shared, as JSON. */
export const sharedFieldSetLength = 4_096
