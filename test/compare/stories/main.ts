// `node test/compare/stories/main.ts [pattern]`: plays the stories whose names match, and prints where the sides
// differ. See README.md.
import { play, stories } from './all.ts'
import { startRealSide } from './real-side.ts'
import { startShoalSide } from './shoal-side.ts'

const pattern = new RegExp(process.argv[2] ?? '')
const chosen = stories.filter(({ name }) => pattern.test(name))
if (chosen.length === 0) throw new Error(`no story matches; there are ${stories.map(({ name }) => name).join(', ')}`)

const [real, shoal] = await Promise.all([startRealSide(), startShoalSide()])
for (const [at, playing] of play(chosen, { real, shoal }, { suffix: 'story', patienceMs: 5_000 }).entries()) {
  const findings = await playing
  console.log(`${chosen[at]?.name}: ${findings.length === 0 ? 'the same' : 'different (- Kubernetes, + Shoal)'}`)
  for (const { step, differences } of findings) console.log([`  at "${step}"`, ...differences].join('\n    '))
  if (findings.length > 0) process.exitCode = 1
}
await Promise.all([real.stop(), shoal.stop()])
