// Opens an address in the person's browser, where there is one. Whoever calls it prints the address as well.
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import type { CliContext } from './verb.ts'

const desktopOpener = '/usr/bin/xdg-open'

/** The command to which an address is appended: the one that BROWSER names, or the system's. Empty if there is none. */
export function browserCommand(environment: CliContext['environment'], platform: string): readonly string[] {
  const chosen = environment['BROWSER'] ?? ''
  if (chosen !== '') return [chosen]
  if (platform === 'darwin') return ['open']
  // In WSL the browser is that of Windows. Unlike cmd.exe, this passes an address with `&` on unchanged.
  if (environment['WSL_DISTRO_NAME'] !== undefined) return ['rundll32.exe', 'url.dll,FileProtocolHandler']
  const hasDesktop = (environment['DISPLAY'] ?? environment['WAYLAND_DISPLAY']) !== undefined
  return hasDesktop && existsSync(desktopOpener) ? [desktopOpener] : []
}

/** It does not wait for the browser. */
export function openInBrowser({ environment, err }: Pick<CliContext, 'environment' | 'err'>, url: string): void {
  const [program, ...args] = browserCommand(environment, process.platform)
  if (program === undefined) return
  spawn(program, [...args, url], { stdio: 'ignore', detached: true })
    .on('error', (error) => err(`no browser was opened: ${error.message}`))
    .unref()
}
