// The process in the sandbox (sandbox.ts). It loads the sources once, those among its arguments with all their mutants,
// and then runs one trial after the other.
import { readFileSync } from 'node:fs'
import { flushCompileCache, registerHooks, stripTypeScriptTypes } from 'node:module'
import { pathToFileURL } from 'node:url'
import Mocha from 'mocha'
import { mochaHooks } from '../../runner/exceptions.ts'
import { instrument } from './operators.ts'
import { activate } from './switches.ts'
import type { Result, Trial } from './types.ts'

const mutatedFiles = new Map(process.argv.slice(2).map((file) => [pathToFileURL(file).href, file]))
const switchesImport = `import * as $switches from ${JSON.stringify(import.meta.resolve('./switches.ts'))};`

/** By URL. Test files are loaded again and again, and removing their types would take longer than most tests. */
const testSources = new Map<string, string>()

registerHooks({
  load(url, context, nextLoad) {
    const source = testSources.get(url.replace(/\?\d+$/, ''))
    if (source !== undefined) return { format: 'module', source, shortCircuit: true }
    const file = mutatedFiles.get(url)
    if (file === undefined) return nextLoad(url, context)
    const { code } = instrument(file, readFileSync(file, 'utf8'))
    return { format: 'module', source: switchesImport + code, shortCircuit: true }
  },
})

let loads = 0

/** The test file is evaluated anew, so that nothing in its variables is left from an earlier trial. */
async function load(file: string): Promise<Mocha> {
  const mocha = new Mocha({ bail: true, reporter: Mocha.reporters.Base, rootHooks: mochaHooks })
  mocha.suite.emit('pre-require', globalThis, file, mocha)
  const url = pathToFileURL(file).href
  if (!testSources.has(url)) testSources.set(url, stripTypeScriptTypes(readFileSync(file, 'utf8')))
  loads++
  await import(`${url}?${loads}`)
  return mocha
}

function outcomeOf(error: Error | undefined): Result['outcome'] {
  if (error === undefined) return 'passed'
  if ('code' in error && error.code === 'ERR_MOCHA_TIMEOUT') return 'timeout'
  return 'uncaught' in error ? 'crashed' : 'failed'
}

async function run({ test, mutant, timeoutMs }: Trial): Promise<Result> {
  const mocha = await load(test.file)
  const titles: string[] = []
  mocha.suite.eachTest((one) => titles.push(one.fullTitle()))
  if (test.title !== undefined) mocha.grep(new RegExp(`^${RegExp.escape(test.title)}$`))
  const errors: Error[] = []
  const startedMs = performance.now()
  const covered = activate(mutant)
  await new Promise((resolve) => {
    mocha
      .run(resolve)
      .on('test', (one) => one.timeout(timeoutMs))
      .on('hook', (hook) => hook.timeout(timeoutMs))
      .on('fail', (_test, error: Error) => errors.push(error))
  })
  activate(undefined)
  mocha.dispose()
  const ms = performance.now() - startedMs
  const [error] = errors
  if (test.title === '') flushCompileCache()
  return { outcome: outcomeOf(error), message: error?.message ?? '', ms, covered: [...covered], titles }
}

process.on('message', (trial: Trial) => void run(trial).then((result) => process.send?.(result)))

// As under mocha's own command, this fails the test that is running.
process.on('unhandledRejection', (reason) => {
  throw reason
})
