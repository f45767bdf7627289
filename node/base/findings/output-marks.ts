// The stored reason of a failure may end with output that must stay in the cluster. These marks announce it, for those
// who write such a reason and those who redact it. Nodes of every version have stored them, so they never change.

/** Plain words, which are safe in a regular expression. */
export const outputMarks = {
  /** restic's output follows. */
  restic: 'restic says: ',
  /** The output of a volume's hook follows the next colon. */
  hook: 'its hook ',
  /** The message of an exception follows, which may quote values. */
  exception: 'Internal error in ',
} as const
