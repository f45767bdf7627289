// What the API server, `shoal why` and the dashboard share about answers that are given without a quorum. Pure.

/** Header of an answer from a peer that has lost its quorum: the age of its copy of the state, in milliseconds. */
export const noQuorumHeader = 'x-shoal-no-quorum-age-ms'

/** A shorter loss of the quorum is taken for an election, and the dashboard and `shoal why` do not report it. */
export const electionGraceMs = 5_000

/** In the refusal of a node that was set back. Its remedy follows after a full stop. */
export const setBackRefusal =
  'was set back to a snapshot and has not caught up, so it cannot know which credentials are revoked'

/** What the loss means for users. */
export const noQuorumEffect = 'Nothing can be changed. What runs goes on, except for Pods that need a lease.'
