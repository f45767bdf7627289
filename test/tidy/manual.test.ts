// The manual stays short, names only commands and flags that exist, and has what messages send their readers to.
import { deepEqual, match, ok } from 'node:assert/strict'
import { existsSync, globSync } from 'node:fs'
import { join } from 'node:path'
import type { Verb } from '../../node/cli/verb.ts'
import { verbs } from '../../node/cli/verbs/registry.ts'
import { headingsOf, pagesIn, proseOf, textOf } from '../support/docs/markdown.ts'
import { root } from './sources.ts'

/** Of all Markdown in the repository, as `wc -w` counts. To add beyond it, first cut what is said twice. */
const maxWords = 145_000

const maxProtectionPages = 5

/** The pages that messages of released versions name, each with a sign of what the message promises there. */
const namedByReleases = {
  'docs/add.md': /ssh -N -L 6443/,
  'docs/compose.md': /^## The `x-shoal` extension$[^]*^## Rejected settings$/m,
  'docs/images.md': /maximum \d+ layers/,
  'docs/ingress.md': /can use these variables: `\$scheme`/,
  'docs/options.md': /^\| `--voters` \| `SHOAL_VOTERS` \| 1 to 7/m,
  'docs/service-commands.md': /^### Volumes of a running database$/m,
}

/** The guides that somebody reads who deploys a compose file and does not know Kubernetes. */
const composeGuides = ['start', 'deploy', 'running', 'service-commands', 'images', 'protect']

/** The text under a heading, up to the next one. */
const sectionOf = (page: string, heading: string): string =>
  textOf(page).split(`# ${heading}\n`)[1]?.split(/^#+ /m)[0] ?? ''

/** What follows `shoal` in a page's code spans and lines of code, up to a comment, a pipe or the like. */
function commandsIn(page: string): readonly string[] {
  const found = textOf(page).matchAll(/(?:`|^ *(?:\$ |sudo )?)(?:\.\/)?shoal ([a-z][^`\n#|>&;)]*)/gm)
  return [...found].map(([, command = '']) => command.trim())
}

const nameOf = ({ usage }: Verb): string => usage.replace(/ [<[].*/, '')

/** Whether the command exists, or is a group such as `volume`, and takes each long flag. */
function isValid(command: string): boolean {
  const verb = verbs.find((one) => `${command} `.startsWith(`${nameOf(one)} `))
  if (verb === undefined) return verbs.some((one) => nameOf(one).startsWith(`${command} `))
  // Such flags are the daemon's options, or belong to another program.
  if (verb.takesOptions === true || verb.takesCommand === true) return true
  const known = verb.flags.flatMap(([syntax]) => syntax.split(/,? /))
  return (command.match(/(?<= )--[a-z-]+/g) ?? []).every((flag) => flag === '--help' || known.includes(flag))
}

describe('tidy / manual', () => {
  it(`all Markdown has at most ${maxWords} words`, () => {
    const pages = globSync(['*.md', '{.ci,.github,docs,node,protocol,sim,test}/**/*.md'], { cwd: root })
    ok(pages.includes('docs/internals/glossary.md'))
    const words = pages.flatMap((page) => textOf(page).match(/\S+/g) ?? []).length
    ok(words <= maxWords, `${words} words`)
  })

  it(`protection has at most ${maxProtectionPages} pages`, () => {
    const pages = new Set(sectionOf('docs/README.md', 'Protect your data').match(/(?<=\]\()[^)#]+/g))
    ok(pages.has('protect.md') && pages.size <= maxProtectionPages, [...pages].join(', '))
  })

  it('one table leads to every command that goes back', () => {
    const named = new Set(sectionOf('docs/protect.md', 'Choose a command').match(/(?<=`shoal )[^`]+/g))
    const goingBack = verbs.map(nameOf).filter((name) => /(rollback|undo|restore|revert|recover|extract)$/.test(name))
    deepEqual(new Set(goingBack).difference(named), new Set())
  })

  it('the pages that released messages name still have that content', () => {
    for (const [page, content] of Object.entries(namedByReleases)) match(textOf(page), content, page)
  })

  it('every page and heading that a message or comment names exists', () => {
    const broken = globSync('{node,protocol,sim}/**/*.ts', { cwd: root }).flatMap((path) =>
      [...textOf(path).matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)].flatMap(([link, page = '', heading]) => {
        const exists = existsSync(join(root, page)) && (heading === undefined || headingsOf(page).includes(heading))
        return exists ? [] : [`${path}: ${link}`]
      }),
    )
    deepEqual(broken, [])
  })

  it('every command and flag in the guides exists', () => {
    const pages = ['docs', 'docs/unattended'].flatMap(pagesIn).filter((page) => page !== 'docs/development.md')
    const commands = pages.flatMap((page) => commandsIn(page).map((command) => ({ page, command })))
    ok(commands.length > verbs.length)
    const unknown = commands.filter(({ command }) => !isValid(command))
    deepEqual(unknown, [])
  })

  it('the guides for compose files speak of containers and volumes, not of Pods and claims', () => {
    const found = composeGuides.flatMap((name) => {
      const words = proseOf(`docs/${name}.md`).match(/\b(Pod|claim|PersistentVolumeClaim)s?\b/g) ?? []
      return words.map((word) => `docs/${name}.md: ${word}`)
    })
    deepEqual(found, [])
  })
})
