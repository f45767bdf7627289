// Mutation testing of the code that guards users' data and access: `npm run test:mutants -- --help`. It fails if a
// mutant survives that is not accepted. docs/development.md describes the method.
import { Argument, Command } from 'commander'
import { acceptedIn, accepts } from './accepted.ts'
import { areas, filesOf, mutantsOf, sample } from './areas.ts'
import { isAlive, runCampaign } from './campaign.ts'
import { readHistory } from './history.ts'
import type { Area } from './types.ts'
import type { Verdict } from './verdict.ts'

const command = new Command('npm run test:mutants --')
  .addArgument(new Argument('[areas...]', 'all if none is named').choices(areas.map(({ name }) => name)))
  .option('--only <text>', 'only the mutants with this text in their file, function or code')
  .option('--survivors', 'skip what earlier runs have killed, and try survivors only against changed test files')
  .option('--accepted', 'try the accepted survivors, too')
  .option('--sample', 'only the files that CI mutates')
  .parse()
const flags = command.opts<{ only?: string; survivors?: true; accepted?: true; sample?: true }>()

/** Prints what is wrong in the area and its counts. Returns whether all is well. */
async function check(area: Area): Promise<boolean> {
  const startedMs = performance.now()
  const all = mutantsOf(area)
  const entries = acceptedIn(area.name)
  const isAccepted = (id: string): boolean => entries.some((entry) => accepts(entry, id))
  const chosen = all.filter(({ id }) => id.includes(flags.only ?? ''))
  if (chosen.length === 0) return true
  const tried = chosen.filter(({ id }) => flags.accepted === true || !isAccepted(id))
  const history = flags.survivors === true ? readHistory() : new Map()
  const verdicts = await runCampaign(tried, filesOf(area.tests), history, area.machine)

  const alive = chosen.filter(({ id }) => isAlive(verdicts.get(id)))
  const survivors = alive.filter(({ id }) => !isAccepted(id))
  for (const { id, file, line } of survivors) console.log(`${verdicts.get(id)} ${file}:${line}${id.slice(file.length)}`)
  const isNeeded = (entry: string): boolean => all.some(({ id }) => accepts(entry, id) && isAlive(verdicts.get(id)))
  const outdated = flags.sample === true ? [] : entries.filter((entry) => !isNeeded(entry))
  for (const entry of outdated) console.log(`killed or gone, remove it from accepted/${area.name}.txt: ${entry}`)

  const count = (wanted: Verdict): number => [...verdicts.values()].filter((verdict) => verdict === wanted).length
  const seconds = Math.round((performance.now() - startedMs) / 1000)
  console.log(
    `${area.name}: ${chosen.length} mutants, ${count('killed')} killed, ${count('timeout')} timed out, ` +
      `${alive.length - survivors.length} accepted, ${survivors.length} survived (${seconds} s)`,
  )
  return survivors.length === 0 && outdated.length === 0
}

const named = (flags.sample === true ? sample : areas).filter(
  ({ name }) => command.args.length === 0 || command.args.includes(name),
)
if (!named.some((area) => mutantsOf(area).some(({ id }) => id.includes(flags.only ?? ''))))
  command.error('No mutant matches.')
for (const area of named) if (!(await check(area))) process.exitCode = 1
