// Limits of expressions. Those of length, nesting and cost are the reference's.

/** Characters of one expression. */
export const textMost = 100_000
/** How deeply expressions may lie in each other. */
export const depthMost = 250
/**
 * Levels of the tree, where each field, index, call and operator of a chain is one. Deeper trees are refused, because
 * all later steps are recursive.
 */
export const treeDepthMost = 500
/** Parts of the tree; more are refused. Some macros use their target twice, so a short text can have many. */
export const treePartsMost = 200_000
/** Steps through types while one expression is checked; then it is refused. A type can double with each call. */
export const typeStepsMost = 1_000_000
/** How deeply these steps may be nested. */
export const typeDepthMost = 300
/** Further mistakes of one expression are not reported. */
export const problemsMost = 100
/** A longer line is not quoted in messages. */
export const quotedLineMost = 16_384
/** Cost of one evaluation, in the reference's units: an access costs 1. */
export const callCostMost = 1_000_000
/** All that one binding of a policy asks of one request. */
export const policyCostMost = 10_000_000
/** All conditions under which a webhook or a policy is asked. */
export const conditionsCostMost = 2_500_000
/** A request's largest size. It bounds lists and strings whose schema states no bound. */
export const requestBytesMost = 3 * 1024 * 1024
