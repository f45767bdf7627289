// The verb that prints a script by which a shell completes the command: its words and flags as the verbs declare them.
import { badArgument } from '../errors.ts'
import { defineVerb, type Verb } from '../verb.ts'

/**
 * What may follow each beginning of a command: `''` is the command alone, `token` the first word of three verbs. Pure.
 */
export function followers(verbs: readonly Verb[]): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, Set<string>>()
  const add = (beginning: string, words: readonly string[]): void => {
    const known = found.get(beginning) ?? new Set()
    for (const word of words) known.add(word)
    found.set(beginning, known)
  }
  for (const { usage, flags } of verbs.filter(({ hidden }) => hidden !== true)) {
    const words = usage.split(' ').filter((word) => !/^[<[]/.test(word))
    for (const [at, word] of words.entries()) add(words.slice(0, at).join(' '), [word])
    add(
      words.join(' '),
      flags.flatMap(([flag]) => /--[a-z-]+/.exec(flag)?.[0] ?? []),
    )
  }
  return new Map([...found].map(([beginning, words]) => [beginning, [...words]]))
}

/** For bash, and for zsh, which knows how to read that. Pure. */
export function completionScript(verbs: readonly Verb[], shell: 'bash' | 'zsh'): string {
  // Longer beginnings first: the first that fits counts. Arguments may follow.
  const cases = [...followers(verbs)]
    .sort(([a], [b]) => b.length - a.length)
    .map(
      ([beginning, words]) =>
        `    '${beginning}'${beginning === '' ? '' : `|'${beginning} '*`}) words='${words.join(' ')}' ;;`,
    )
  return `${shell === 'zsh' ? 'autoload -U +X bashcompinit && bashcompinit\n' : ''}_shoal() {
  local at='' word words=''
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case $word in -*) ;; *) at="$at\${at:+ }$word" ;; esac
  done
  case $at in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _shoal shoal`
}

/** Made from all verbs, of which it is one. */
export const completionVerb = (verbs: () => readonly Verb[]): Verb =>
  defineVerb({
    usage: 'completion <shell>',
    summary: 'print a completion script for bash or zsh',
    flags: [],
    examples: ['source <(shoal completion bash)', "echo 'source <(shoal completion zsh)' >> ~/.zshrc"],
    run: (context, [shell]) => {
      if (shell !== 'bash' && shell !== 'zsh') throw badArgument.make({ argument: shell, expected: 'bash or zsh' })
      context.out(completionScript(verbs(), shell))
      return Promise.resolve(0)
    },
  })
