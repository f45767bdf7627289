// shoal bench power-cuts: cuts the power at seeded moments during and just after everything that writes to a node's
// disk. The site must come back with every acknowledged row, and with all that a command has reported as done.
import { inspect } from 'node:util'
import { seededRandom } from '../../protocol/base/random.ts'
import { missingPackages } from '../runner/machine.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { answer, benchOptions, count, type Figure, shown } from './figures.ts'
import { type Activity, campaign, drawCuts, type Survived } from './parts/power-cuts/campaign.ts'
import { backup, move, restore, volumeBackup, volumeRestore } from './parts/power-cuts/data.ts'
import { deploy, load, pull, upload } from './parts/power-cuts/deploying.ts'
import { boot, renewal, upgrade } from './parts/power-cuts/upkeep.ts'

const activities = [
  boot,
  deploy,
  upload,
  load,
  pull,
  backup,
  restore,
  volumeBackup,
  volumeRestore,
  move,
  renewal,
  upgrade,
]
const packages = ['buildah', 'busybox-static', 'docker-registry', 'e2fsprogs', 'xfsprogs']
const quickCuts = 2

const options = benchOptions(process.argv.slice(2))
const print = process.stdout.write.bind(process.stdout)
// The clusters report their progress on standard output.
if (options.json) process.stdout.write = process.stderr.write.bind(process.stderr)
const say = (line: string): void => void process.stdout.write(`${line}\n`)

async function measure(activity: Activity): Promise<readonly Figure[]> {
  const { name } = activity
  const random = seededRandom((options.seed ?? 1) * activities.length + activities.indexOf(activity))
  const cuts = drawCuts(options.quick ? { ...activity, cuts: quickCuts } : activity, random)
  const survived: Survived[] = []
  let failures = 0
  try {
    for await (const cut of campaign(activity, cuts)) {
      say(`${cut.description}: survived`)
      survived.push(cut)
    }
  } catch (error) {
    // The other activities have clusters of their own, and go on.
    say(inspect(error, { depth: 4 }))
    failures++
  }
  const rows = survived.reduce((sum, { writes }) => sum + writes, 0)
  return [
    count(`${name}: failures`, failures, '', { atMost: 0 }),
    count(`${name}: cuts survived`, survived.length, '', { atLeast: cuts.length }),
    shown(`${name}: of these, after success`, survived.filter(({ wasFinished }) => wasFinished).length, ''),
    shown(`${name}: acknowledged rows`, rows, ''),
  ]
}

function activityNamed(name: string): Activity {
  const found = activities.find((one) => one.name === name)
  if (found === undefined) throw new Error(`--only takes ${activities.map((one) => one.name).join(', ')}, not ${name}`)
  return found
}

async function main(): Promise<number> {
  const chosen = options.only?.split(',').map(activityNamed) ?? activities
  if (rootless || missingPackages(packages).length > 0) {
    say(`bench power-cuts needs root, and the packages ${packages.join(', ')}`)
    return 2
  }
  const figures: Figure[] = []
  for (const activity of chosen) figures.push(...(await measure(activity)))
  return answer(figures, options, (line) => print(`${line}\n`))
}

process.exitCode = await main()
