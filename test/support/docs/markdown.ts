// Reads the repository's Markdown pages for the tests of the documentation.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../tidy/sources.ts'

/** A file, by its path from the project's top. */
export const textOf = (file: string): string => readFileSync(join(root, file), 'utf8')

/** A page without its blocks of code. */
export const proseOf = (page: string): string => textOf(page).replaceAll(/^( *)```.*?^\1```$/gms, '')

/** Pages under a folder, without those below it. */
export const pagesIn = (folder: string): readonly string[] =>
  readdirSync(join(root, folder))
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name))

/** The names by which headings are linked to: lower case, no punctuation, hyphens for spaces. */
export const headingsOf = (page: string): readonly string[] =>
  [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, text = '']) =>
    text
      .toLowerCase()
      .replaceAll(/[^\p{Letter}\p{Number}_ -]/gu, '')
      .replaceAll(' ', '-'),
  )
