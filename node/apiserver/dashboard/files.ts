// The dashboard's files as browsers get them, read or compiled when first asked for, and kept.
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { extname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { ifMissing } from '../../platform/failures.ts'
import { pageModules, pagesFolder } from './sources.ts'

export interface PageFile {
  readonly contentType: string
  readonly bytes: Uint8Array
  readonly gzipped: Uint8Array
  readonly etag: string
}

const { resolve } = createRequire(import.meta.url)

const scriptType = 'text/javascript; charset=utf-8'
const contentTypes: { readonly [extension: string]: string } = {
  '.html': 'text/html; charset=utf-8', '.css': 'text/css; charset=utf-8', '.svg': 'image/svg+xml', '.ts': scriptType, '.js': scriptType,
}

/** For all modules that the page loads at once: a browser that is told of them does not find them one behind the other. */
async function preloadLinks(): Promise<string> {
  const modules = await pageModules()
  const seen = new Set(['main.ts'])
  // A set goes on to what is added while it is walked through.
  for (const name of seen) for (const imported of modules.get(name)?.imports ?? []) seen.add(imported)
  return [...seen].map((name) => `<link rel="modulepreload" href="/dashboard/${name}">\n`).join('')
}

async function read(name: string): Promise<string | undefined> {
  if (contentTypes[extname(name)] === scriptType) return (await pageModules()).get(name)?.text
  if (name === 'lib/xterm.css') return readFile(resolve('@xterm/xterm/css/xterm.css'), 'utf8')
  // Only plain names one or two folders deep: no way leads out of the folder.
  if (!/^(?:[a-z][a-z-]*\/)?[a-z][a-z-]*\.(html|css|svg)$/.test(name)) return undefined
  const text = await readFile(join(pagesFolder, name), 'utf8').catch(ifMissing(undefined))
  return name === 'index.html' ? text?.replace('<script', `${await preloadLinks()}<script`) : text
}

export class PageFiles {
  readonly #kept = new Map<string, PageFile>()

  /** A file by its path below `/dashboard/`, or undefined. */
  async find(name: string): Promise<PageFile | undefined> {
    const known = this.#kept.get(name)
    if (known !== undefined) return known
    const text = await read(name)
    if (text === undefined) return undefined
    const bytes = Buffer.from(text)
    const file = { contentType: contentTypes[extname(name)] ?? '', bytes, gzipped: gzipSync(bytes, { level: 9 }), etag: `"${createHash('sha256').update(bytes).digest('base64url').slice(0, 22)}"` }
    this.#kept.set(name, file)
    return file
  }
}
