// shoal daemon. Alone in its file: a daemon that was killed is held for dead until it speaks again, and the command
// loads nothing else for it.
import type { Verb } from '../verb.ts'

export const daemonVerb: Verb = {
  usage: 'daemon',
  summary: 'run the daemon; a fresh one waits for `shoal init` or `shoal join`',
  flags: [],
  takesOptions: true,
  examples: ['shoal daemon --data-dir /var/lib/shoal'],
  run: (context, _args, flags) => context.runDaemon(flags, { kind: 'wait' }, () => undefined),
}
