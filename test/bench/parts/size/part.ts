// What the parts of `bench size` have in common: each is a program that answers as any benchmark does.
// `node --expose-gc test/bench/parts/size/NAME.part.ts` runs one alone, and takes `--quick` and `--json`.
import { execFileSync, spawnSync } from 'node:child_process'
import { basename } from 'node:path'
import { answer, type BenchOptions, benchOptions, count, type Figure } from '../../figures.ts'

const mostOutputBytes = 10_000_000

/** The numbers of machines at which growth is measured; a quick run leaves out the largest. */
export const machineCounts = ({ quick }: BenchOptions): readonly number[] => (quick ? [10, 100] : [10, 100, 1_000])

/** The whole of a part's program: measures, prints the figures as the last of its output, and ends the process. */
export async function runPart(
  measure: (options: BenchOptions) => readonly Figure[] | Promise<readonly Figure[]>,
): Promise<void> {
  const words = process.argv.slice(2)
  const options = benchOptions(words)
  const lines: string[] = []
  const status = answer(await measure(options), options, (line) => lines.push(`${line}\n`))
  process.stdout.write(lines.join(''), () => process.exit(status))
}

/** Runs the part in this file. One that ends without its figures has missed a bound, and the others still run. */
export function figuresOfPart(file: string, { quick, machines }: BenchOptions): readonly Figure[] {
  const words = [
    '--expose-gc',
    file,
    '--json',
    ...(quick ? ['--quick'] : []),
    ...(machines === undefined ? [] : ['--machines', String(machines)]),
  ]
  const { stdout } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    maxBuffer: mostOutputBytes,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const lastLine = stdout.trimEnd().split('\n').at(-1) ?? ''
  if (!lastLine.startsWith('{"figures"'))
    return [count(`${basename(file)} ended without figures`, 1, '', { atMost: 0 })]
  const { figures }: { readonly figures: readonly Figure[] } = JSON.parse(lastLine)
  // JSON has no NaN, and null would be within every upper bound.
  return figures.map((figure) => ({ ...figure, value: Number.isFinite(figure.value) ? figure.value : Number.NaN }))
}

/** What a program prints that a part runs in a process of its own. */
export function printedBy(file: string, ...words: readonly string[]): string {
  return execFileSync(process.execPath, ['--expose-gc', file, ...words], {
    encoding: 'utf8',
    maxBuffer: mostOutputBytes,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
}
