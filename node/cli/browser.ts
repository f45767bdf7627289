// Opens an address in the person's browser, where there is one. Whoever calls it prints the address as well.
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import type { CliContext } from './verb.ts'

const opener = '/usr/bin/xdg-open'

/** By the program that BROWSER names, or else by the desktop's. It does not wait for the browser. */
export function openInBrowser({ environment, err }: Pick<CliContext, 'environment' | 'err'>, url: string): void {
  const hasDesktop = (environment['DISPLAY'] ?? environment['WAYLAND_DISPLAY']) !== undefined && existsSync(opener)
  const program = environment['BROWSER'] || (hasDesktop ? opener : undefined)
  if (program === undefined) return
  spawn(program, [url], { stdio: 'ignore', detached: true })
    .on('error', (error) => err(`no browser was opened: ${error.message}`))
    .unref()
}
