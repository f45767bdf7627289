// Cuts the power again and again during one activity, on one cluster, and checks the site after each cut.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Random } from '../../../../protocol/base/random.ts'
import { type Machines, peers, Shop } from './shop.ts'

/** One occurrence of an activity, ready to run. */
export interface Operation {
  /** Resolves when success is reported. */
  readonly run: () => Promise<unknown>
  /** Runs after the boot and before the site is checked. Only a site that its owner had stopped may be helped here. */
  readonly afterBoot?: (isAcknowledged: boolean) => Promise<unknown>
  /** Completes an operation that did not report success. The default is to run it again. */
  readonly repeat?: () => Promise<unknown>
  /** Throws unless the result is there. Rows and the deployed version are always checked. */
  readonly verify?: () => Promise<unknown>
}

/** Something that writes to a node's disk. */
export interface Activity {
  readonly name: string
  /** Its share of the whole benchmark. */
  readonly cuts: number
  /** One node by default. */
  readonly machines?: Machines
  /** Whether the command itself writes to the node's disk, and so never survives the cut. */
  readonly runsOnNode?: boolean
  /** Sets the activity up. The function that it returns prepares an operation. */
  readonly open: (shop: Shop, cleanUp: AsyncDisposableStack) => Promise<(round: number) => Promise<Operation>>
}

/** When and how the power fails. */
export interface Cut {
  /** A part of the time that the operation takes without a cut, or a delay after its success. */
  readonly moment: { readonly part: number } | { readonly afterMs: number }
  readonly commitsJournal: boolean
  /** Otherwise the command goes on, as on a laptop. */
  readonly killsCommand: boolean
  /** The index of the only machine that loses its power. By default all do. */
  readonly machine?: number | undefined
}

/** A cut that the site has survived. */
export interface Survived {
  readonly description: string
  /** Whether the operation had reported success before the cut. */
  readonly wasFinished: boolean
  /** Rows acknowledged since the previous cut was checked. */
  readonly writes: number
}

const maxDelayMs = 3_000

/** Every third cut follows the operation. The others are spread over its duration. */
export function drawCuts({ cuts, machines }: Activity, random: Random): readonly Cut[] {
  const count = machines?.count ?? 1
  const slots = random.shuffle(Array.from({ length: cuts }, (_, slot) => slot))
  const during = Math.round((cuts * 2) / 3)
  return slots.map((slot) => ({
    moment:
      slot < during
        ? { part: (slot + random.float()) / during }
        : { afterMs: Math.round(random.float() ** 3 * maxDelayMs) },
    commitsJournal: random.chance(0.5),
    killsCommand: random.chance(0.5),
    machine: count > 1 && random.chance(2 / 3) ? random.integer(count) : undefined,
  }))
}

function describeCut({ moment, commitsJournal, killsCommand, machine }: Cut): string {
  return [
    'part' in moment ? `at ${Math.round(moment.part * 100)}%` : `${moment.afterMs} ms after success`,
    ...(machine === undefined ? [] : [`only peer-${machine + 1}`]),
    ...(commitsJournal ? ['journal committed'] : []),
    ...(killsCommand ? ['command killed'] : []),
  ].join(', ')
}

async function cutAndBoot(shop: Shop, { machine, commitsJournal, killsCommand }: Cut): Promise<void> {
  const { cluster, disks } = shop
  const names = cluster.names.filter((_, index) => machine === undefined || index === machine)
  // First, so that no daemon reacts to the end of the command.
  await Promise.all(names.map((name) => cluster.local.cause(name, { kind: 'sleep' })))
  if (killsCommand) shop.killCommands()
  if (commitsJournal) await Promise.all(names.map((name) => shop.commitJournal(name)))
  await disks.cutPower(cluster, ...names)
  await Promise.all(names.map((name) => cluster.local.startMachine(name)))
  await shop.onBoot?.()
}

async function check(shop: Shop, operation: Operation, isAcknowledged: boolean): Promise<void> {
  await operation.afterBoot?.(isAcknowledged)
  await shop.check()
  await shop.acceptsChanges()
  if (!isAcknowledged) await (operation.repeat ?? operation.run)()
  await operation.verify?.()
  await shop.check()
}

/** Runs the operation without a cut, and returns how long it took. */
async function measure(shop: Shop, operation: Operation): Promise<number> {
  const startMs = performance.now()
  await operation.run()
  const durationMs = performance.now() - startMs
  await check(shop, operation, true)
  return durationMs
}

/** Returns whether the operation had finished before the cut. */
async function interrupt(shop: Shop, operation: Operation, cut: Cut, durationMs: number): Promise<boolean> {
  const { moment } = cut
  const visit = new AbortController()
  const writing = shop.visitor.keepWriting(visit.signal)
  const running = operation.run().then(() => true)
  try {
    const due =
      'part' in moment
        ? Promise.race([running, sleep(moment.part * durationMs, false)])
        : running.then(() => sleep(moment.afterMs, true))
    const wasFinished = await due
    await cutAndBoot(shop, cut)
    // From the cut on, the operation may fail.
    const [{ status }] = await Promise.allSettled([running])
    visit.abort()
    await writing
    await check(shop, operation, status === 'fulfilled')
    return wasFinished
  } finally {
    visit.abort()
  }
}

/** Yields each cut that the site survives, and throws at the first that it does not. */
export async function* campaign(activity: Activity, cuts: readonly Cut[]): AsyncGenerator<Survived> {
  await using cleanUp = new AsyncDisposableStack()
  const shop = await Shop.open(activity.machines ?? peers(1), cleanUp)
  let description = `${activity.name}, before the first cut`
  try {
    const prepare = await activity.open(shop, cleanUp)
    const durationMs = await measure(shop, await prepare(1))
    for (const [index, drawn] of cuts.entries()) {
      const cut = { ...drawn, killsCommand: drawn.killsCommand || activity.runsOnNode === true }
      description = `${activity.name}, cut ${index + 1} (${describeCut(cut)})`
      const writesBefore = shop.visitor.writes
      const wasFinished = await interrupt(shop, await prepare(index + 2), cut, durationMs)
      yield { description, wasFinished, writes: shop.visitor.writes - writesBefore }
    }
  } catch (cause) {
    throw new Error(`${description} failed\n${await shop.diagnose(activity.name)}`, { cause })
  }
}
