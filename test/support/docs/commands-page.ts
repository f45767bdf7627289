// Makes docs/commands.md from the verbs that `shoal --help` is made of. It is an index: flags are only in the help.
import type { Verb, VerbGroup } from '../../../node/cli/verb.ts'

const introduction = `# Commands

Generated from the declarations (\`npm run docs\`). For a command's flags and examples, run \`shoal COMMAND --help\`.
\`shoal --version\` prints the version. In a clone, type \`./shoal\`: this launcher first installs what is missing.

An argument in \`<angle brackets>\` is required, one in \`[square brackets]\` is optional. See also how commands
[select the cluster](remote.md#select-the-cluster), and the [options of the daemon](options.md).`

/** A help text in Markdown: outside of code spans, `<` would open a tag. */
const escaped = (help: string): string => help.replaceAll(/`[^`]*`|</g, (found) => (found === '<' ? '&lt;' : found))

/** A list item, wrapped at 120 columns. A continued line begins with a letter, so that it starts no other block. */
const item = ({ usage, summary }: Verb): string =>
  `- \`shoal ${usage}\`: ${escaped(summary)}`.replace(/^(?=.{121})(.{1,120}) (?=[a-z])/, '$1\n  ')

function section({ title, verbs }: VerbGroup): string {
  const shown = verbs.filter(({ hidden }) => hidden !== true)
  return `## ${title}\n\n${shown.map(item).join('\n')}`
}

/** The page: a line for each verb that the help shows, under the headings of the help. */
export const commandsPage = (groups: readonly VerbGroup[]): string =>
  `${[introduction, ...groups.map(section)].join('\n\n')}\n`
