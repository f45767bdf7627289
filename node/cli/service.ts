// The daemon that systemd runs on this machine. Its unit counts as started before it can be asked, and right after the machine's start
// systemd may have yet to start it. So a command that comes early waits as long as it is on its way: a second daemon in the terminal
// would know nothing of /etc/default/shoal.
import { runCommand } from '../platform/processes.ts'
import { daemonUnreachable } from './errors.ts'
import { poll } from './polling.ts'

/** A daemon whose machine has no processor time to spare may need minutes for its sources; its own watchdog gives it as long. */
const startTimeoutMs = 300_000

/** Whether systemd runs the unit, or has begun or queued its start. */
export async function isOnItsWay(): Promise<boolean> {
  if (process.platform !== 'linux') return false
  const { stdout } = await runCommand('systemctl', ['show', '--property=ActiveState,Job', 'shoal.service'])
  return /^ActiveState=(active|activating|reloading)$/m.test(stdout) || /^Job=[1-9]/m.test(stdout)
}

/**
 * False where shoal.service does not run and is not about to. Otherwise resolves when its daemon answers on the socket; throws
 * SHOAL_DAEMON_UNREACHABLE when it does not in time, or is given up by systemd.
 */
export async function serviceAnswers(socket: string, answers: () => Promise<boolean>, timeoutMs = startTimeoutMs): Promise<boolean> {
  if (!(await isOnItsWay())) return false
  const answered = await poll(async () => ((await answers()) ? true : (await isOnItsWay()) ? undefined : false), { everyMs: 200, timeoutMs })
  if (answered === true) return true
  throw daemonUnreachable.make({ socket, reason: `shoal.service ${answered === false ? 'has stopped' : 'does not respond'}; see \`journalctl -u shoal\`` })
}
