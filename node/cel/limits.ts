// Limits of expressions. Those that users can notice are the reference's.

/** Characters of one expression. */
export const textMost = 100_000
/** How deeply expressions may lie in each other. */
export const depthMost = 250
/** Fields, indices and calls behind one another. */
export const chainMost = 1_000
/** Cost of one evaluation, in the reference's units: an access costs 1. */
export const callCostMost = 1_000_000
/** All that one binding of a policy asks of one request. */
export const policyCostMost = 10_000_000
/** All conditions under which a webhook or a policy is asked. */
export const conditionsCostMost = 2_500_000
/** A request's largest size. It bounds lists and strings whose schema states no bound. */
export const requestBytesMost = 3 * 1024 * 1024
