// Limits of upgrades: how often a peer looks at one, and how long it waits.

/** How often a peer looks whether an upgrade wants something of it. */
export const upgradeLookMs = 1_000
/** Where nobody has wished for one, it is enough to look so many times more seldom. */
export const looksWithoutWish = 10
/** How long a step of an upgrade waits for agreement; the next look tries again. */
export const upgradeCommitMs = 5_000
