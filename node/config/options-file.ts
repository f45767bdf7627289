// The service's file of options, if systemd cannot read it: systemd drops the first line of a file that begins with a
// byte order mark, and all of one in UTF-16, and starts the daemon all the same.
import { existsSync, readFileSync } from 'node:fs'
import { encodingOf } from '../base/saved-text.ts'
import { variablesInFile } from '../platform/outside/kept-settings.ts'
import type { Variables } from '../platform/outside/proxy-settings.ts'

/** The daemon's variables. If systemd has started it, those that systemd has missed in the file are among them. */
export function withOptionsFile(environment: Variables, file = '/etc/default/shoal'): Variables {
  const isService = environment['SYSTEMD_EXEC_PID'] === String(process.pid)
  if (!isService || !existsSync(file)) return environment
  const bytes = readFileSync(file)
  const isMisread = encodingOf(bytes) !== 'utf-8' || bytes.toString('hex', 0, 3) === 'efbbbf'
  return isMisread ? { ...environment, ...variablesInFile(file) } : environment
}
