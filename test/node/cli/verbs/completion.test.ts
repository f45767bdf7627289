// What bash itself completes by the script.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { completionScript } from '../../../../node/cli/verbs/completion.ts'
import { verbs } from '../../../../node/cli/verbs/registry.ts'
import { TestCommand } from '../../../support/cli/command.ts'

/** What bash offers for the last of these words. */
function offered(...words: readonly string[]): readonly string[] {
  const script = `${completionScript(verbs, 'bash')}\nCOMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _shoal; printf '%s\\n' "\${COMPREPLY[@]}"`
  return execFileSync('bash', ['-c', script, 'bash', 'shoal', ...words], { encoding: 'utf8' })
    .trim()
    .split('\n')
}

describe('cli / verbs / completion', () => {
  it('completes verbs, their second words and their flags', () => {
    deepEqual(offered('tok'), ['token'])
    deepEqual(offered('token', ''), ['create', 'list', 'delete'])
    deepEqual(offered('token', 'create', '--w'), ['--witness'])
    deepEqual(offered('token', 'create', '--witness', '--us'), ['--uses'])
    deepEqual(offered('up', '--p'), ['--peers', '--pod-range'])
    deepEqual(offered('nothing', ''), [''])
  })

  it('is for shells that it knows', async () => {
    const command = new TestCommand()
    equal((await command.run('completion', 'zsh')).out[0]?.startsWith('autoload -U +X bashcompinit'), true)
    equal((await command.run('completion', 'cmd')).status, 2)
    await command.end()
  })
})
