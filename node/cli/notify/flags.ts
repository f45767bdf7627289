// The flags of `shoal notify add`. They are apart from the code, which is loaded only when it runs.
import { clusterFlags } from '../remote/flags.ts'
import type { Flags } from '../verb.ts'

/** The flags of `shoal notify add`. */
export const notifyAddFlags = [
  ['--type <type>', 'ntfy, mail, slack, discord, webhook or ping (default: detected from the URL, otherwise webhook)'],
  ['--name <name>', 'the name of the receiver (default: its type)'],
  ['--to <address>', 'the mail recipient; may be repeated', 'repeatable'],
  ['--from <address>', 'the mail sender (default: the user name if it is an address, otherwise the first recipient)'],
  ['--every <duration>', 'ping the URL at this interval instead of sending messages (default for a ping: 1m)'],
  ['--ca <file>', "CA certificates to trust for this server, in place of the node's"],
  ...clusterFlags,
] as const
/** Their values. */
export type NotifyAddFlags = Flags<typeof notifyAddFlags>
