// Makes docs/errors.md: the codes by exit status, for scripts. Causes and remedies are in the messages themselves.
import type { ErrorSpec } from '../../../node/base/errors.ts'

const introduction = `# Errors

Generated from the declarations (\`npm run docs\`). An error message gives the cause, then the remedy and a code:

    shoal: CAUSE
      REMEDY (SHOAL_CODE)

The daemon's log has the same in the fields \`message\`, \`remedy\` and \`code\` of \`error\`. In scripts, match on the
code or the exit status: they stay the same across releases, while the wording may change. Problems that \`shoal why\`
and \`shoal doctor\` report have [their own codes](findings.md).`

/** Words in lines of at most 120 columns. */
const wrapped = (text: string): string => text.replaceAll(/(.{1,120})(?: |$)/g, '$1\n').trimEnd()

/** The page, with a section for each exit status. */
export function errorCodesPage(specs: readonly ErrorSpec<never>[]): string {
  const byStatus = [...Map.groupBy(specs, ({ exitStatus }) => exitStatus ?? 1)].sort(([a], [b]) => a - b)
  const sections = byStatus.map(([status, errors]) => {
    const codes = errors.map(({ code }) => `\`${code}\``).sort()
    return `## Exit status ${status}\n\n${wrapped(codes.join(', '))}`
  })
  return `${[introduction, ...sections].join('\n\n')}\n`
}
