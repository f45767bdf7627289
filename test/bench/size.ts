// How large a cluster may be. Every file `parts/size/NAME.part.ts` measures some rows with the daemon's own code, and
// can be run alone. Here they run one after the other, each in a process of its own, so that none finds the memory of
// another.
import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions } from './figures.ts'
import { figuresOfPart } from './parts/size/part.ts'

const folder = join(import.meta.dirname, 'parts/size')
const ending = '.part.ts'

function main(): number {
  const options = benchOptions(process.argv.slice(2))
  const all = readdirSync(folder)
    .filter((file) => file.endsWith(ending))
    .map((file) => basename(file, ending))
    .sort()
  const parts = options.only?.split(',') ?? all
  if (!parts.every((name) => all.includes(name))) {
    process.stderr.write(`--only takes some of ${all.join(',')}\n`)
    return 2
  }
  process.stderr.write(`${describeLoad()}\n`)
  const figures = parts.flatMap((name) => figuresOfPart(join(folder, `${name}${ending}`), options))
  return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}

if (import.meta.main) process.exitCode = main()
