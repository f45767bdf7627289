// What `shoal add` makes of logins that run no commands, and of the words of sudo-rs. The real sshd and sudo are in
// test/e2e/adding/cases.test.ts.
import { deepEqual, rejects } from 'node:assert/strict'
import { openMachine } from '../../../../node/cli/adding/machine.ts'
import { localShell, type Shell } from '../../../../node/cli/adding/shell.ts'

/** A machine that runs these scripts in turn, whatever it is asked. */
const running = (...scripts: string[]): Shell => ({
  ...localShell,
  run: (_command, input) => localShell.run(scripts.shift() ?? 'false', input),
})

describe('cli / adding / machine', () => {
  it("shows the machine's advice, whatever the stream and the exit status", async () => {
    const scripts = ['echo Use ubuntu; exit 142', 'echo Use ubuntu', 'echo Use ubuntu >&2; exit 1']
    for (const script of [...scripts, 'seq 1000 >&2; echo Use ubuntu; exit 142']) {
      const refusal = { code: 'SHOAL_LOGIN_RUNS_NO_COMMANDS', message: /Use ubuntu$/ }
      await rejects(openMachine(running(script), 'shoal', undefined), refusal)
    }
  })

  it('asks for the password of sudo-rs, and again after a wrong one', async () => {
    const shell = running(
      String.raw`printf '\n--- shoal add ---\nuid=1000\nsudo=/usr/bin/sudo\n'`,
      'echo sudo-rs: interactive authentication is required >&2; exit 1',
      'echo sudo-rs: Authentication failed, try again. >&2; exit 1',
      'echo sudo-rs: Maximum 1 incorrect authentication attempts >&2; exit 1',
      'grep -x right',
    )
    const passwords = ['wrong', 'wrong', 'right']
    await openMachine(shell, 'shoal', () => Promise.resolve(passwords.shift() ?? ''))
    deepEqual(passwords, [])
  })
})
