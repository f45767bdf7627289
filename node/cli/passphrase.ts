// A passphrase from whoever runs the command: from a file, or typed on the terminal without being shown. It is never a
// flag, since other users of the machine can read those.
import { isUtf8 } from 'node:buffer'
import { readFile } from 'node:fs/promises'
import { createInterface } from 'node:readline/promises'
import { Writable } from 'node:stream'
import { messageOf } from '../base/errors.ts'
import { savedText } from '../base/saved-text.ts'
import { badArgument } from './errors.ts'
import type { Flags } from './verb.ts'

/** The flag that names the file. */
export const passphraseFlag = [
  '--passphrase-file <file>',
  'read the passphrase from the first line of this file instead of asking for it',
] as const

/** The passphrase in the file that was named; undefined when none was. */
export async function passphraseInFile(flags: Flags<[typeof passphraseFlag]>): Promise<string | undefined> {
  const file = flags.passphraseFile
  if (file === undefined) return undefined
  const bytes = await readFile(file).catch((error: unknown) => {
    throw badArgument.make(
      { argument: `--passphrase-file ${file}`, expected: `a readable file (${messageOf(error)})` },
      error,
    )
  })
  const { passphrase, isText } = passphraseIn(bytes)
  if (!isText)
    process.stderr.write(`shoal: ${file} is not text in UTF-8, so only this very file opens what is sealed with it\n`)
  return passphrase
}

const firstLineOf = (text: string): string => text.split('\n')[0]?.replace(/\r$/, '') ?? ''

/**
 * The first line as people see it. A file of random bytes, or in an encoding that it does not name, is read as UTF-8
 * all the same.
 */
export function passphraseIn(bytes: Buffer): { readonly passphrase: string; readonly isText: boolean } {
  const isUtf16 = ['fffe', 'feff'].includes(bytes.toString('hex', 0, 2))
  if (isUtf16) return { passphrase: firstLineOf(savedText(bytes)), isText: true }
  const passphrase = firstLineOf(bytes.toString()).replace(/^\uFEFF/, '')
  const lineBytes = bytes.includes('\n') ? bytes.subarray(0, bytes.indexOf('\n')) : bytes
  return { passphrase, isText: isUtf8(lineBytes) && !passphrase.includes('\0') }
}

/** Asks on the terminal; a new one is asked for twice. Throws SHOAL_BAD_ARGUMENT where there is nobody to ask. */
export async function askPassphrase(isNew: boolean): Promise<string> {
  if (!process.stdin.isTTY)
    throw badArgument.make({ argument: 'the passphrase', expected: 'an interactive terminal, or --passphrase-file' })
  const first = await askHidden(isNew ? 'New passphrase: ' : 'Passphrase: ')
  if (isNew && (await askHidden('Repeat it: ')) !== first)
    throw badArgument.make({ argument: 'the passphrase', expected: 'the same passphrase twice' })
  return first
}

/** Asks on the terminal, and does not show what is typed. */
export async function askHidden(question: string): Promise<string> {
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() })
  const terminal = createInterface({ input: process.stdin, output: nowhere, terminal: true })
  // Only now the terminal has stopped showing what is typed.
  process.stderr.write(question)
  try {
    return await terminal.question('')
  } finally {
    terminal.close()
    process.stderr.write('\n')
  }
}
