// What `bench uptime` does to one cluster, in order: single faults, seeded sequences of three, and faults with
// `come_back_after`. All happen to the same cluster, so each meets what the earlier ones have left.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Random } from '../../../../protocol/base/random.ts'
import * as faults from './faults.ts'
import type { Fault } from './faults.ts'
import { lan } from './layouts.ts'
import type { ProjectOptions } from './project.ts'
import type { Site } from './site.ts'

/** One row of the benchmark. */
export interface Scenario {
  readonly name: string
  readonly run: () => Promise<void>
  /** The site goes on from a copy: visitors come through another machine, and the newest rows are lost. */
  readonly isFailover?: boolean
}

/** Long enough for a machine to be declared dead, for its lease to end, and for its Pods to be replaced. */
const faultSeconds = 25
/** The Pods of a machine whose daemon is down are left alone for a minute. */
const daemonDownSeconds = 75
const longLineDropSeconds = 122
const sequences = 2

/** The fault for so many seconds. */
export function lasting(site: Site, fault: Fault, seconds = faultSeconds): Scenario {
  return { name: fault.name, run: () => fault.run(site, () => sleep(seconds * 1000)) }
}

/** The next begins as soon as the one before is repaired and the project is on the server. */
function inTurn(site: Site, steps: readonly Scenario[]): Scenario {
  const run = async (): Promise<void> => {
    for (const step of steps) {
      await site.together()
      await step.run()
    }
  }
  return { name: steps.map(({ name }) => name).join(', then '), run }
}

/** `inner` happens when the cluster has noticed `outer`, and before that is repaired. */
function during(site: Site, outer: Fault, inner: Scenario): Scenario {
  const meanwhile = () => sleep(10_000).then(inner.run)
  return { name: `${inner.name} while ${outer.name}`, run: () => outer.run(site, meanwhile) }
}

/** A further `shoal deploy`. */
function deployment(site: Site, name: string, changes: Partial<ProjectOptions>): Scenario {
  return { name: `a deployment with ${name}`, run: () => site.deploy(changes) }
}

const lines = (site: Site): readonly Fault[] =>
  (site.layout === lan ? site.boxes : site.layout.homes).map(faults.lineDrops)

const ofServer = [
  faults.daemonRestarts,
  faults.daemonCrashes,
  faults.daemonHangs,
  faults.serverIsOff,
  faults.serverIsCutOff,
  faults.serverReboots,
]

/** Three faults. If there are other machines, two of the faults overlap. */
function sequence(site: Site, random: Random): Scenario {
  const ofOthers = [...site.boxes.map(faults.boxIsOff), ...lines(site)]
  const draw = (from: readonly Fault[]) => lasting(site, random.pick(from), 1 + random.integer(faultSeconds))
  const single = draw([...ofServer, ...ofOthers, faults.upgrade])
  if (ofOthers.length === 0) return inTurn(site, [single, draw(ofServer), draw(ofServer)])
  return inTurn(site, random.shuffle([single, during(site, random.pick(ofOthers), draw(ofServer))]))
}

function singleFaults(site: Site): readonly Scenario[] {
  const ofLine = (fault: Fault, index: number) => lasting(site, fault, index === 0 ? longLineDropSeconds : faultSeconds)
  return [
    ...lines(site).map(ofLine),
    ...ofServer.map((fault) => lasting(site, fault)),
    // After the server's reboot, in which it has given its vote away.
    ...site.boxes.map((box) => lasting(site, faults.boxIsOff(box))),
    lasting(site, faults.daemonIsDown, daemonDownSeconds),
    lasting(site, faults.upgrade),
    lasting(site, faults.imageLoadedTwice),
    lasting(site, faults.powerCut),
  ]
}

function withComeBack(site: Site): readonly Scenario[] {
  const [line] = lines(site)
  if (line === undefined) return []
  const failovers = site.layout === lan ? [{ ...lasting(site, faults.serverIsLost), isFailover: true }] : []
  const scenarios = [lasting(site, line, longLineDropSeconds), ...failovers]
  return [
    deployment(site, 'come_back_after', { replicas: 1, comesBack: true }),
    ...scenarios.map((scenario) => ({ ...scenario, name: `${scenario.name}, with come_back_after` })),
  ]
}

/** The whole benchmark. */
export function allScenarios(site: Site, random: Random): readonly Scenario[] {
  const drawn = Array.from({ length: sequences }, () => sequence(site, random))
  const twoReplicas = deployment(site, 'two replicas', { replicas: 2 })
  // A replica in a home gets no requests from the server, so its loss must cost none.
  const inHomes = [twoReplicas, ...drawn]
  const onLan = [...drawn, twoReplicas, lasting(site, faults.replicaIsLost)]
  return [...singleFaults(site), ...(site.layout === lan ? onLan : inHomes), ...withComeBack(site)]
}

/** Those of `--quick`. */
export const sampleScenarios = (site: Site): readonly Scenario[] =>
  [...lines(site), faults.upgrade, faults.powerCut].map((fault) => lasting(site, fault))
