// Loaded first by the Node of a simulated Mac (mac.ts). It reports macOS on the other type of processor, and notes in
// the file $MAC_FAULTS each native module, missing program and Linux path that is used, even if the error is handled.
import { subscribe } from 'node:diagnostics_channel'
import fs from 'node:fs'
import { createRequire, syncBuiltinESMExports } from 'node:module'
import os from 'node:os'

const note = (fault) => fs.appendFileSync(process.env.MAC_FAULTS, `${fault}\n`)

// A real Mac has its own esbuild, with which a clone links its program again after a change.
process.env.ESBUILD_BINARY_PATH = createRequire(import.meta.url).resolve(`@esbuild/linux-${process.arch}/bin/esbuild`)

Object.defineProperty(process, 'platform', { value: 'darwin' })
Object.defineProperty(process, 'arch', { value: process.arch === 'arm64' ? 'x64' : 'arm64' })
os.type = () => 'Darwin'

process.dlopen = (_module, file) => {
  note(`native module ${file}`)
  throw new Error(`cannot load ${file}`)
}

subscribe('child_process', ({ process: child }) => child.on('error', (error) => note(error.message)))

function watchPaths(module, names) {
  for (const name of names) {
    const original = module[name]
    module[name] = (path, ...rest) => {
      if (/^\/(proc|sys)(\/|$)/.test(String(path))) note(`${name} ${path}`)
      return original(path, ...rest)
    }
  }
}
watchPaths(fs, ['openSync', 'readFileSync', 'writeFileSync', 'readdirSync', 'readlinkSync'])
watchPaths(fs.promises, ['open', 'readFile', 'writeFile', 'readdir', 'readlink'])
syncBuiltinESMExports()
