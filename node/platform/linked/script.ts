// Runs a thread of the linked program: one script, with the code that V8 has made of it in an earlier run. Node keeps
// of a module only what V8 compiles before the module runs, so each start would compile anew whatever it calls, and
// look for a hundred files. V8 itself refuses code that was made with other flags.
// Linking says what such a script looks like.
import { accessSync, constants, readFileSync } from 'node:fs'
import { createRequire, getCompileCacheDir } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'
import { expecting } from '../failures.ts'
import { writeFileAtomicSync } from '../files/atomic-write.ts'

/**
 * What each script is: a function of how it loads packages, of its own address, and of what keeps the code made so far.
 */
export type LinkedScript = (require: NodeJS.Require, address: string, keepCode: () => void) => void

const checksumBytes = 4

/** Releases of Node patch V8 without changing its version, so V8 would accept the code of another one. */
const checksumOf = (code: Buffer): number => crc32(code, crc32(process.version))

/** The code beside a script, if it is whole: V8 would end the process over a damaged one. */
function keptCode(file: string): Buffer | undefined {
  let bytes: Buffer
  try {
    bytes = readFileSync(file)
  } catch (error) {
    // Another user may have written it.
    return expecting(['ENOENT', 'ENOTDIR', 'EACCES'], undefined)(error)
  }
  const code = bytes.subarray(checksumBytes)
  return code.length > 0 && checksumOf(code) === bytes.readUInt32LE(0) ? code : undefined
}

function keep(file: string, code: Buffer): void {
  const checksum = Buffer.alloc(checksumBytes)
  checksum.writeUInt32LE(checksumOf(code))
  try {
    writeFileAtomicSync(file, Buffer.concat([checksum, code]), { temporary: `${file}.${process.pid}` })
  } catch (error) {
    // Who may not write there starts more slowly.
    expecting(['EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT', 'ENOENT'], undefined)(error)
  }
}

/** Where this user keeps code: at `beside` its script, or else in Node's cache, since packages belong to root. */
function writableFor(beside: string): string {
  const folder = dirname(beside)
  try {
    accessSync(folder, constants.W_OK)
    return beside
  } catch (error) {
    const cache = expecting(['EACCES', 'EPERM', 'EROFS'], getCompileCacheDir())(error)
    // The folder's name is the hash of its scripts.
    return cache === undefined ? beside : join(cache, `${basename(folder)}-${basename(beside)}`)
  }
}

/** Runs the script in `path`. One that has several verbs keeps code for each, since each calls other functions. */
export function runLinkedScript(path: string, verb?: string): void {
  const beside = verb === undefined ? `${path}.code` : `${path}.${verb}.code`
  const file = writableFor(beside)
  const cachedData = keptCode(file) ?? keptCode(beside)
  const address = pathToFileURL(path).href
  const script = new Script(readFileSync(path, 'utf8'), {
    filename: address,
    ...(cachedData === undefined ? {} : { cachedData }),
  })
  const run: LinkedScript = script.runInThisContext()
  // What is asked later must not hold the code's bytes.
  const isMissing = cachedData === undefined || script.cachedDataRejected === true
  run(createRequire(path), address, isMissing ? () => keep(file, script.createCachedData()) : () => undefined)
}
