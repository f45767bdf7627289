// The row of `bench api` about quotas: creates in a namespace with a ResourceQuota, in turns with those in one without,
// over all peers; and whether clients that ask for more than a quota has get exactly what it has.
import { secondsUntil } from '../cluster.ts'
import { count, type Figure } from '../figures.ts'
import { compared, inTurns, pick } from '../turns.ts'
import { askOnce, load, succeeded, type Throughput, wait } from './api-loads.ts'
import { namespace, podOf } from './api-pod.ts'
import type { ApiSize } from './api-rounds.ts'
import type { Side } from './api-sides.ts'
import { Template } from './raw-client.ts'

const clients = 16
const leastRatio = 0.7
/** Of all Pods of the benchmark, so many are made in each of the two namespaces. */
const share = 0.3
const roomy = { pods: '1000000', 'requests.cpu': '100000', 'requests.memory': '100Ti' }
/** Each Pod asks for a tenth of a core. */
const tight = { hard: { 'requests.cpu': '10' }, pods: 100, triesOfEach: 20 } as const
const accountSeconds = 20
const pauseMs = 500

/** Makes a namespace and waits until it takes Pods; answers the request that creates one. */
async function prepare(side: Side, name: string, hard: object | undefined): Promise<Template> {
  const path = `/api/v1/namespaces/${name}`
  await askOnce(side, new Template('POST', '/api/v1/namespaces', { metadata: { name } }).bytes)
  if (hard !== undefined)
    await askOnce(side, new Template('POST', `${path}/resourcequotas`, { metadata: { name }, spec: { hard } }).bytes)
  const account = new Template('GET', `${path}/serviceaccounts/default`).bytes
  const took = await secondsUntil(performance.now(), accountSeconds, () => askOnce(side, account).then(() => true))
  if (Number.isNaN(took)) throw new Error(`${name} got no service account`)
  return new Template('POST', `${path}/pods`, podOf(name, '######'))
}

/** Measures in namespaces of its own, and deletes them. */
export async function quotaFigures(
  side: Side,
  { pods, noisyRounds: rounds }: ApiSize,
  say: (line: string) => void,
): Promise<readonly Figure[]> {
  const names = { free: `${namespace}-free`, roomy: `${namespace}-roomy`, tight: `${namespace}-tight` }
  const each = Math.ceil((pods * share) / clients / rounds)
  const creating =
    (template: Template) =>
    async (round: number): Promise<Throughput> => {
      await wait(pauseMs)
      return load(side, {
        template,
        clients,
        turns: each,
        numberOf: (client, turn) => (round * each + turn) * clients + client,
      })
    }
  const sides = {
    ours: creating(await prepare(side, names.roomy, roomy)),
    baseline: creating(await prepare(side, names.free, undefined)),
  }
  // The first round would pay for cold code, on either side.
  await sides.baseline(rounds)
  await sides.ours(rounds)
  const turns = await inTurns(rounds, sides)
  const name = `create under a quota, ${clients} clients`
  say(
    `${name}: processor time for each, ${turns.map(({ ours, baseline }) => `${ours.processorMs.toFixed(2)} ms against ${baseline.processorMs.toFixed(2)}`).join(', ')}`,
  )
  const template = await prepare(side, names.tight, tight.hard)
  const made = await succeeded(side, {
    template,
    clients,
    turns: tight.triesOfEach,
    numberOf: (client, turn) => turn * clients + client,
  })
  for (const one of Object.values(names)) await askOnce(side, new Template('DELETE', `/api/v1/namespaces/${one}`).bytes)
  return [
    ...compared(
      { name, unit: '/s', baseline: 'none', limit: { atLeast: leastRatio } },
      pick(turns, ({ perSecond }) => perSecond),
    ),
    count(`Pods beyond a quota of ${tight.pods}`, Math.max(0, made - tight.pods), '', { atMost: 0 }),
    count('Pods that were refused within it', Math.max(0, tight.pods - made), '', { atMost: 0 }),
  ]
}
