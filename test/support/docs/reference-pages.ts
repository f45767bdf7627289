// Makes the reference pages from the declarations: every command; every option, error and metric, found by the names of files; and the table of what
// a stolen machine gives away, by which tests steal some.
// The pages are committed; a test compares them, and `npm run docs` writes them.
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { declaredErrors, type ErrorKind, type ErrorSpec } from '../../../node/base/errors.ts'
import { findingCodes } from '../../../node/base/findings/codes.ts'
import type { MetricSpec } from '../../../node/base/metrics.ts'
import type { OptionSpec } from '../../../node/base/options.ts'
import { verbGroups } from '../../../node/cli/verbs/registry.ts'
import { environmentName } from '../../../node/config/read.ts'
import { commandsPage } from './commands-page.ts'
import { errorCodesPage } from './errors-page.ts'
import { theftsTable } from '../identity/thefts.ts'

const root = join(import.meta.dirname, '../../..')

/** Exports of every file of that name under node/, by zone. */
async function exportsOf(fileName: string): Promise<ReadonlyMap<string, { readonly [name: string]: unknown }>> {
  const files = readdirSync(join(root, 'node'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name === fileName)
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()
  const found = new Map<string, { readonly [name: string]: unknown }>()
  for (const file of files) {
    const zone = relative(join(root, 'node'), file).split('/').slice(0, -1).join('/')
    found.set(zone, (await import(pathToFileURL(file).href)) as { readonly [name: string]: unknown })
  }
  return found
}

const hasText = (value: unknown, key: string): value is { readonly [key: string]: unknown } =>
  typeof value === 'object' && value !== null && key in value && typeof (value as { readonly [key: string]: unknown })[key] === 'string'

function isOption(value: unknown): value is OptionSpec {
  return hasText(value, 'name') && hasText(value, 'help') && hasText(value, 'type') && 'default' in value
}

function isMetric(value: unknown): value is MetricSpec {
  return hasText(value, 'name') && hasText(value, 'help') && hasText(value, 'type') && 'labels' in value
}

function isErrorKind(value: unknown): value is ErrorKind<never> {
  return typeof value === 'object' && value !== null && 'spec' in value && hasText(value.spec, 'code') && declaredErrors().some((spec) => spec === value.spec)
}

const cell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('\n', ' ')

function optionRow(option: OptionSpec): string {
  const range = option.type === 'integer' ? `${option.least} to ${option.most} (${option.unit})` : option.type === 'flag' ? 'true or false' : option.value
  const preset = Array.isArray(option.default) ? option.default.join(',') : String(option.default)
  return `| \`--${option.name}\` | \`${environmentName(option)}\` | ${range} | ${preset === '' ? '-' : `\`${preset}\``} | ${cell(option.help)} |`
}

/** docs/options.md. */
export async function optionsPage(): Promise<string> {
  const rows: string[] = []
  for (const exported of (await exportsOf('options.ts')).values()) {
    for (const group of Object.values(exported)) {
      if (typeof group !== 'object' || group === null) continue
      for (const option of Object.values(group)) if (isOption(option) && option.hidden !== true) rows.push(optionRow(option))
    }
  }
  return `# Options\n\nGenerated from the declarations (\`npm run docs\`). A flag overrides its environment variable. Set the variables in /etc/default/shoal.\n\n| flag | environment | values | default | what it does |\n| --- | --- | --- | --- | --- |\n${rows.sort().join('\n')}\n`
}

/** docs/errors.md: what the zones export, not what a test may have declared beside them. */
export async function errorsPage(): Promise<string> {
  const specs = new Map<string, ErrorSpec<never>>()
  for (const exported of [...(await exportsOf('errors.ts')).values(), ...(await exportsOf('read.ts')).values()]) {
    for (const value of Object.values(exported)) if (isErrorKind(value)) specs.set(value.spec.code, value.spec)
  }
  return errorCodesPage([...specs.values()])
}

const codesHeading = '## Codes\n'

/** docs/findings.md: what people have written above the codes stays. */
function findingsPage(): string {
  const sections = Object.entries(findingCodes).map(([title, codes]) => {
    const rows = Object.entries(codes).map(([code, meaning]) => `| \`${code}\` | ${cell(meaning)} |\n`)
    return `### ${title}\n\n| Code | Meaning |\n| --- | --- |\n${rows.join('')}`
  })
  const [guide = ''] = readFileSync(join(root, 'docs/findings.md'), 'utf8').split(codesHeading)
  return `${guide}${codesHeading}\nGenerated from the declarations (\`npm run docs\`).\n\n${sections.join('\n')}`
}

const metricsHeading = '## All metrics\n'

/** docs/metrics.md: what people have written above the table stays. */
export async function metricsPage(): Promise<string> {
  const rows: string[] = []
  for (const [zone, exported] of await exportsOf('metrics.ts')) {
    for (const metric of Object.values(exported)) {
      if (isMetric(metric)) rows.push(`| \`${metric.name}\` | ${metric.type} | ${metric.labels.length === 0 ? '-' : metric.labels.join(', ')} | ${zone} | ${cell(metric.help)} |`)
    }
  }
  const [guide = ''] = readFileSync(join(root, 'docs/metrics.md'), 'utf8').split(metricsHeading)
  return `${guide}${metricsHeading}\nGenerated from the declarations (\`npm run docs\`).\n\n| name | type | labels | zone | what it counts |\n| --- | --- | --- | --- | --- |\n${rows.sort().join('\n')}\n`
}

/** docs/security.md: people write it, but for the table of what a stolen machine gives away. */
function securityPage(): string {
  return readFileSync(join(root, 'docs/security.md'), 'utf8').replace(/^\| \| full peer \|.*\n(\|.*\n)*/m, () => `${theftsTable()}\n`)
}

/** Every page with the file that holds it. */
export async function referencePages(): Promise<ReadonlyMap<string, string>> {
  return new Map([
    ['docs/commands.md', commandsPage(verbGroups)],
    ['docs/options.md', await optionsPage()],
    ['docs/errors.md', await errorsPage()],
    ['docs/findings.md', findingsPage()],
    ['docs/metrics.md', await metricsPage()],
    ['docs/security.md', securityPage()],
  ])
}
