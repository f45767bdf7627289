// Keeps DNS answered during a rollback to 0.2.0. That version's daemon leads queries to port 53 at once, long before its
// edge process listens there. So the current process opens that port too, and its successor inherits the sockets.
import type { Logger } from '../base/logger.ts'
import type { Program } from '../platform/detached/program.ts'
import { runCommand } from '../platform/processes.ts'
import type { EdgeSettings } from './messages.ts'

/** An edge process has no PATH. */
const env = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' }
const conntrackTimeoutMs = 10_000

/** The DNS port in the settings of an edge program; undefined if its arguments have another form. */
export function dnsPortOf({ args }: Program): number | undefined {
  const port = /"dnsPort":(\d+)/.exec(args.join(' '))?.[1]
  return port === undefined ? undefined : Number(port)
}

/** Without this, a resolver that keeps its UDP socket, as nginx does, would still be redirected to the closed port. */
export async function forgetRedirectedQueries({ dnsAddress, dnsPort }: EdgeSettings, logger: Logger): Promise<void> {
  const args = ['-D', '-p', 'udp', '--orig-dst', dnsAddress, '--reply-port-src', String(dnsPort)]
  const { status, stderr } = await runCommand('conntrack', args, { env, timeoutMs: conntrackTimeoutMs })
  if (status !== 0 && !stderr.includes('0 flow entries'))
    logger.warn('tracked DNS queries could not be forgotten', { reason: stderr.trim() })
}
