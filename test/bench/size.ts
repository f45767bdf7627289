// How large a cluster may be. Every file `parts/size/NAME.part.ts` measures some rows with the daemon's own code, and can be run alone.
// Here they run one after the other, each in a process of its own, so that none finds the memory of another.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions } from './figures.ts'
import { figuresOfPart } from './parts/size/part.ts'

const folder = join(import.meta.dirname, 'parts/size')

function main(): number {
  const options = benchOptions(process.argv.slice(2))
  const parts = readdirSync(folder).filter((name) => name.endsWith('.part.ts')).sort()
  process.stderr.write(`${describeLoad()}\n`)
  const figures = parts.flatMap((name) => figuresOfPart(join(folder, name), options))
  return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}

if (import.meta.main) process.exitCode = main()
