// The dashboard's files as browsers get them, read when first asked for and kept. Types are stripped from its TypeScript by
// Node itself and package names become addresses: so there is no build, and what runs is line by line what is written.
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { compacted, linkedSource, plainSource, unindented } from './sources.ts'

export interface PageFile {
  readonly contentType: string
  readonly bytes: Uint8Array
  readonly gzipped: Uint8Array
  readonly etag: string
}

const pages = join(import.meta.dirname, '../../dashboard')
const { resolve } = createRequire(import.meta.url)

interface Library {
  /** A regular expression. */
  readonly name: string
  readonly file: () => string
}

/** A file below node/, from whichever folder of the page it is imported. */
const shared = (path: string): Library => ({ name: `(?:\\.\\./)+${path}`, file: () => join(pages, '..', path) })

/**
 * Modules from outside of the folder, packages' and our own with all that they import: the address below `lib/`, the name by which they are imported,
 * the file.
 */
const libraries: { readonly [address: string]: Library } = {
  'preact.js': { name: 'preact', file: () => join(dirname(resolve('preact')), 'preact.mjs') },
  'hooks.js': { name: 'preact/hooks', file: () => join(dirname(resolve('preact/hooks')), 'hooks.mjs') },
  'xterm.js': { name: '@xterm/xterm', file: () => join(dirname(resolve('@xterm/xterm')), 'xterm.mjs') },
  'xterm.css': { name: '@xterm/xterm/css', file: () => join(dirname(resolve('@xterm/xterm')), '../css/xterm.css') },
  'why.js': shared('why/for-pages.ts'),
  'shared.js': { name: '\\.\\.?/shared.ts', file: () => join(pages, 'shared.ts') },
  'yaml.js': { name: 'js-yaml', file: () => join(dirname(resolve('js-yaml')), 'browser/js-yaml.esm.min.mjs') },
}

const contentTypes: { readonly [extension: string]: string } = {
  html: 'text/html; charset=utf-8', css: 'text/css; charset=utf-8', ts: 'text/javascript; charset=utf-8', svg: 'image/svg+xml',
}

/** `from 'preact'` becomes `from '/dashboard/lib/preact.js'`; browsers know no packages. */
function addressed(code: string): string {
  return Object.entries(libraries).reduce((text, [address, { name }]) => text.replaceAll(new RegExp(`(from\\s*)(['"])${name}\\2`, 'g'), `$1'/dashboard/lib/${address}'`), code)
}

function read(name: string): { readonly contentType: string; readonly text: string } | undefined {
  const library = name.startsWith('lib/') ? libraries[name.slice(4)] : undefined
  if (library !== undefined) {
    const file = library.file()
    const text = file.endsWith('.ts') ? linkedSource(file) : addressed(readFileSync(file, 'utf8').replace(/\/\/# sourceMappingURL=.*\s*$/, ''))
    return { contentType: contentTypes[name.endsWith('.css') ? 'css' : 'ts'] ?? '', text }
  }
  // Only plain names one or two folders deep: no way leads out of the folder.
  if (!/^(?:[a-z][a-z-]*\/)?[a-z][a-z-]*\.(html|css|ts|svg)$/.test(name)) return undefined
  const contentType = contentTypes[name.slice(name.lastIndexOf('.') + 1)] ?? ''
  try {
    const file = join(pages, name)
    return { contentType, text: name.endsWith('.ts') ? addressed(compacted(unindented(plainSource(file)))) : readFileSync(file, 'utf8') }
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
    throw error
  }
}

const importsIn = /\}\s*from\s*'([^']+)'/g

export class PageFiles {
  readonly #kept = new Map<string, PageFile>()
  #modules: readonly string[] | undefined

  /** All modules that the page loads at once: a browser that is told of them does not find them one behind the other. */
  #preloaded(): readonly string[] {
    if (this.#modules !== undefined) return this.#modules
    const seen = new Set<string>(['main.ts'])
    // A set goes on to what is added while it is walked through.
    for (const name of seen) {
      const text = new TextDecoder().decode(this.find(name)?.bytes)
      for (const [, found = ''] of text.matchAll(importsIn)) seen.add(new URL(found, `https://page/dashboard/${name}`).pathname.slice('/dashboard/'.length))
    }
    return this.#modules = [...seen]
  }

  /** A file by its path below `/dashboard/`, or undefined. */
  find(name: string): PageFile | undefined {
    const known = this.#kept.get(name)
    if (known !== undefined) return known
    const found = read(name)
    if (found === undefined) return undefined
    const links = name === 'index.html' ? this.#preloaded().map((module) => `<link rel="modulepreload" href="/dashboard/${module}">\n`).join('') : ''
    const bytes = Buffer.from(links === '' ? found.text : found.text.replace('<script', `${links}<script`))
    const file = { contentType: found.contentType, bytes, gzipped: gzipSync(bytes, { level: 9 }), etag: `"${createHash('sha256').update(bytes).digest('base64url').slice(0, 22)}"` }
    this.#kept.set(name, file)
    return file
  }
}
