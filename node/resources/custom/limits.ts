// The limits of custom resources, and what happens when they are hit. Those of rules are the reference's, in units of cost.

/** All rules that one request asks; with more the request is refused. */
export const requestCostMost = 10_000_000
/** The estimated cost of one rule in all the places of an object where it may be asked; a definition with more is refused. */
export const ruleEstimateMost = 10_000_000
/** The estimated cost of all rules of one definition. */
export const schemaEstimateMost = 100_000_000
/** Patterns, and expressions about requests, that are kept compiled; with one more they are all made anew. */
export const patternsMost = 1_000

/** Characters of the warning of a deprecated version; a definition with more is refused. */
export const deprecationWarningMost = 256

/** Fields of a version by which lists can be filtered; a definition with more is refused. */
export const selectableFieldsMost = 8
