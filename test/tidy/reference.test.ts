// The reference pages say what the code declares: commands, options, errors and metrics. The README is short
// and its index leads to every page, every benchmark is documented, and what pages link to or name as a path of the repository exists.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { headingsOf, pagesIn, proseOf, textOf } from '../support/docs/markdown.ts'
import { recipeSteps } from '../support/docs/recipes.ts'
import { referencePages } from '../support/docs/reference-pages.ts'
import { root, sources } from './sources.ts'

const pages = ['.', 'docs', 'docs/unattended', 'docs/internals', 'protocol', 'test/bench'].flatMap(pagesIn)

/** Links of a page to files of the repository, each with the heading that it names, if any. */
function linksOf(page: string): readonly { readonly file: string; readonly heading: string | undefined }[] {
  const links = [...proseOf(page).matchAll(/\]\((?!\w+:)([^)#]*)(?:#([^)]+))?\)/g)]
  return links.map(([, to = '', heading]) => ({ file: to === '' ? page : join(dirname(page), to), heading }))
}

/** What a page names in code type that is a path of the repository by its first folder, or a source file by its ending. */
function missingPaths(page: string, fileNames: ReadonlySet<string>): readonly string[] {
  const named = [...proseOf(page).matchAll(/`([^`\s*<…]+)`/g)].map(([, text = '']) => text)
  return named.filter((text) => {
    if (text.startsWith('/') || !(/^(protocol|node|sim|test|docs)\//.test(text) || /\.(ts|sh)$/.test(text))) return false
    const exists = text.includes('/') ? [root, join(root, dirname(page))].some((folder) => existsSync(join(folder, text))) : fileNames.has(text)
    return !exists
  })
}

describe('tidy / reference', () => {
  it('every page equals what its declarations give; npm run docs writes them', async () => {
    for (const [file, text] of await referencePages()) {
      equal(existsSync(join(root, file)) ? textOf(file) : '', text, `${file} is stale`)
    }
  })

  it('the README leads to the index, the index to every page for users, ARCHITECTURE.md to every page on internals', () => {
    const leadsTo = (from: string): readonly string[] => linksOf(from).map(({ file }) => file)
    const index = 'docs/README.md'
    const userPages = ['docs', 'docs/unattended'].flatMap(pagesIn).filter((page) => page !== index)
    ok(leadsTo('README.md').includes(index))
    deepEqual(userPages.filter((page) => !leadsTo(index).includes(page)), [])
    deepEqual(pagesIn('docs/internals').filter((page) => !leadsTo('ARCHITECTURE.md').includes(page)), [])
  })

  it('the README stays a front page: at most 90 lines of at most 120 characters', () => {
    const lines = textOf('README.md').trimEnd().split('\n')
    ok(lines.length <= 90, `README.md has ${lines.length} lines; move the details to a page under docs/`)
    deepEqual(lines.filter((line) => line.length > 120), [])
  })

  it('every figure in the README on performance is in docs/performance.md', () => {
    const figuresOf = (text: string): readonly string[] => text.match(/\d+(?:[.,]\d+)*/g) ?? []
    const [, section = ''] = /\n## Performance\n(.*?)\n## /s.exec(textOf('README.md')) ?? []
    const known = figuresOf(textOf('docs/performance.md')).map((figure) => figure.replace(/^(1\.\d+)\.\d+$/, '$1'))
    ok(figuresOf(section).length > 0)
    deepEqual(figuresOf(section).filter((figure) => !known.includes(figure)), [])
  })

  it('no link leads nowhere', () => {
    const broken = pages.flatMap((page) => linksOf(page).flatMap(({ file, heading }) => {
      const exists = existsSync(join(root, file)) && (heading === undefined || headingsOf(file).includes(heading))
      return exists ? [] : [`${page}: ${file}${heading === undefined ? '' : `#${heading}`}`]
    }))
    deepEqual(broken, [])
  })

  it('every path of the repository that a page names exists', () => {
    const folders = ['protocol', 'node', 'sim', 'test'].map((folder) => join(root, folder))
    const fileNames = new Set(folders.flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' })).map((path) => basename(path)))
    for (const name of readdirSync(root)) fileNames.add(name)
    deepEqual(pages.flatMap((page) => missingPaths(page, fileNames).map((path) => `${page}: ${path}`)), [])
  })

  it('the recipes of CONTRIBUTING.md still fit the files that they change', () => {
    deepEqual(recipeSteps().filter(({ file, before }) => before !== undefined && textOf(file).split(`${before}\n`).length !== 2), [])
  })

  it('test/bench/README.md names every benchmark', () => {
    const names = sources(['test/bench']).filter(({ code }) => code.includes('benchOptions(process.argv')).map(({ path }) => path.replace(/.*\/|\.ts$/g, ''))
    const [overview = ''] = textOf('test/bench/README.md').split('\n## ')
    deepEqual([...overview.matchAll(/^\| `([\w-]+)` \|/gm)].map(([, name]) => name).sort(), names.sort())
  })
})
