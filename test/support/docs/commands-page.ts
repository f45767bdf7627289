// Makes docs/commands.md from the verbs that `shoal --help` is made of, so the page and the help cannot differ.
import { targetFlags } from '../../../node/cli/remote/flags.ts'
import type { Flag, Verb } from '../../../node/cli/verb.ts'

const targetHeading = 'Choosing the daemon'

const introduction = `# Commands

Generated from the declarations (\`npm run docs\`). \`shoal COMMAND --help\` prints the same. An argument in \`<angle brackets>\` is
required, one in \`[square brackets]\` is optional. In a clone, type \`./shoal\`: this launcher first installs what is missing.`

/** The anchor that a Markdown renderer gives to a heading without punctuation. */
const anchorOf = (heading: string): string => `#${heading.toLowerCase().replaceAll(' ', '-')}`

/** `shoal token delete` for the usage `token delete <id>`. */
const nameOf = ({ usage }: Verb): string => `shoal ${usage.replace(/ [<[].*/, '')}`

/** A help text in Markdown: outside of code spans, `<` would open a tag. */
const escaped = (help: string): string => help.replaceAll(/`[^`]*`|</g, (found) => (found === '<' ? '&lt;' : found))

const row = (cells: readonly string[]): string => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`

const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...rows].map(row).join('\n')

const flagTable = (flags: readonly Flag[]): string =>
  table(
    ['flag', 'what it does'],
    flags.map(([flag, help]) => [`\`${flag}\``, escaped(help)]),
  )

const indented = (lines: readonly string[]): string => lines.map((line) => `    ${line}`).join('\n')

const sentence = (help: string): string => `${help.charAt(0).toUpperCase()}${help.slice(1)}.`

const isTargetFlag = (flag: Flag): boolean => targetFlags.some((target) => target === flag)

/** The flags that many verbs share stand once on the page, and the daemon's options have a page of their own. */
function section(verb: Verb): string {
  const takesTarget = targetFlags.every((flag) => verb.flags.includes(flag))
  const own = takesTarget ? verb.flags.filter((flag) => !isTargetFlag(flag)) : verb.flags
  const parts = [`## ${nameOf(verb)}`, `\`shoal ${verb.usage}\``, sentence(escaped(verb.summary))]
  if (verb.details !== undefined) parts.push(escaped(verb.details))
  if (own.length > 0) parts.push(flagTable(own))
  if (takesTarget) parts.push(`It takes the flags for [choosing the daemon](${anchorOf(targetHeading)}).`)
  if (verb.takesOptions === true) parts.push('It takes every [option of the daemon](options.md) as a flag.')
  if (verb.examples.length > 0) parts.push('Examples:', indented(verb.examples))
  return parts.join('\n\n')
}

/** The page: an index, the shared flags, then each verb that the help shows, in the order of the help. */
export function commandsPage(verbs: readonly Verb[]): string {
  const shown = verbs.filter(({ hidden }) => hidden !== true)
  const index = shown.map((verb) => [`[\`${nameOf(verb)}\`](${anchorOf(nameOf(verb))})`, escaped(verb.summary)])
  const parts = [
    introduction,
    table(['command', 'what it does'], index),
    '`shoal --version` prints the version.',
    `## ${targetHeading}`,
    'Most commands ask a running daemon, through a kubeconfig or its control socket. These flags say which one:',
    flagTable(targetFlags),
    ...shown.map(section),
  ]
  return `${parts.join('\n\n')}\n`
}
