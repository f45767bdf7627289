// Draws the steps of `bench year`, and writes and reads them as text, such as `move:1+power@2500`. Pure.
import type { Random } from '../../../../protocol/base/random.ts'
import type { Model } from './model.ts'

const interruptions = ['ctrl-c', 'kill', 'power'] as const
const allFaults = [...interruptions, 'low-disk'] as const

/** What happens during a step's main command. With `low-disk`, the database's node is under disk pressure. */
export type Fault = (typeof allFaults)[number]

interface Kind {
  readonly weight: number
  readonly faults: readonly Fault[]
  readonly isPossible?: (model: Model) => boolean
}

const maxNodes = 3
const faultProbability = 0.25
const maxDelayMs = 8_000

const hasVolume = (model: Model): boolean => model.storage !== 'folder'
const hasBackup = (model: Model): boolean =>
  model.backup?.database === model.release.database && model.backup.storage === model.storage
const hasPolicy = (model: Model): boolean => model.backup !== undefined
const hasOtherNode = (model: Model): boolean => model.nodes.length > 1
const canMove = (model: Model): boolean => hasOtherNode(model) && model.release.pinnedTo === undefined

const kinds = {
  deploy: { weight: 16, faults: allFaults },
  'change-database': { weight: 6, faults: allFaults },
  'rename-service': { weight: 7, faults: allFaults },
  'rename-volume': { weight: 2, faults: allFaults, isPossible: hasVolume },
  'use-folder': { weight: 2, faults: allFaults, isPossible: hasVolume },
  'import-folder': { weight: 6, faults: allFaults, isPossible: (model) => !hasVolume(model) },
  'toggle-copies': { weight: 2, faults: interruptions, isPossible: hasVolume },
  rollback: { weight: 8, faults: allFaults, isPossible: (model) => model.revisions.size > 1 },
  restart: { weight: 2, faults: allFaults },
  'undo-deploy': { weight: 3, faults: interruptions },
  'undo-deletion': { weight: 2, faults: interruptions },
  move: { weight: 7, faults: allFaults, isPossible: canMove },
  backup: { weight: 8, faults: allFaults },
  'change-policy': { weight: 4, faults: interruptions, isPossible: hasPolicy },
  'extra-backup': { weight: 4, faults: interruptions, isPossible: hasPolicy },
  'pass-months': { weight: 3, faults: [], isPossible: hasPolicy },
  'prune-backups': { weight: 3, faults: [], isPossible: hasBackup },
  'prune-volumes': { weight: 4, faults: interruptions, isPossible: (model) => model.storages.size > 1 },
  restore: { weight: 4, faults: interruptions, isPossible: hasBackup },
  'restore-earlier': { weight: 5, faults: interruptions, isPossible: hasBackup },
  'restore-beside': { weight: 4, faults: interruptions, isPossible: hasBackup },
  'extract-file': { weight: 3, faults: [], isPossible: hasBackup },
  'restore-archive': { weight: 2, faults: interruptions, isPossible: hasVolume },
  'restore-broken-pipe': { weight: 2, faults: [], isPossible: hasVolume },
  'add-node': { weight: 3, faults: interruptions, isPossible: (model) => model.nodes.length < maxNodes },
  'remove-node': { weight: 4, faults: interruptions, isPossible: hasOtherNode },
  'second-proxy': { weight: 1, faults: [] },
  'fill-disk': { weight: 1, faults: [] },
  'cut-power': { weight: 2, faults: [] },
  'boot-without-disk': { weight: 1, faults: [], isPossible: hasVolume },
  // These take minutes, so they are not drawn: they end each full year.
  rest: { weight: 0, faults: [] },
  'break-site': { weight: 0, faults: [] },
} satisfies Record<string, Kind>

/** What the owner does in a step. */
export type Action = keyof typeof kinds

/** One step of a year. */
export interface Step {
  readonly action: Action
  /** Chooses among nodes, revisions or variants. */
  readonly choice: number
  readonly fault?: Fault
  /** From the start of the command until the fault. */
  readonly delayMs: number
}

/** All actions. */
export const actions = Object.keys(kinds).filter((name): name is Action => name in kinds)

const kindOf = (action: Action): Kind => kinds[action]

/** Whether the action makes sense in this state. */
export const isPossible = (action: Action, model: Model): boolean => kindOf(action).isPossible?.(model) ?? true

/** A random step that is possible now. */
export function drawStep(random: Random, model: Model): Step {
  const possible = actions.filter((action) => isPossible(action, model))
  const action = random.pick(possible.flatMap((one) => Array.from({ length: kindOf(one).weight }, () => one)))
  const step = { action, choice: random.integer(12), delayMs: 0 }
  const { faults } = kindOf(action)
  if (faults.length === 0 || !random.chance(faultProbability)) return step
  const fault = random.pick(faults)
  // Many commands end within two seconds, so early moments are more likely.
  const delayMs = 300 + Math.round(random.float() ** 2 * maxDelayMs)
  return { ...step, fault, delayMs: fault === 'low-disk' ? 0 : delayMs }
}

/** The form that {@link parseSteps} reads. */
export function formatStep({ action, choice, fault, delayMs }: Step): string {
  const moment = delayMs === 0 ? '' : `@${delayMs}`
  return fault === undefined ? `${action}:${choice}` : `${action}:${choice}+${fault}${moment}`
}

function parseStep(text: string): Step {
  const [, name, choice = 0, faultName, delayMs = 0] =
    /^([a-z-]+)(?::(\d+))?(?:\+([a-z-]+)(?:@(\d+))?)?$/.exec(text) ?? []
  const action = actions.find((one) => one === name)
  if (action === undefined) throw new Error(`${text} is not a step. Use one of: ${actions.join(', ')}`)
  const step = { action, choice: Number(choice), delayMs: Number(delayMs) }
  if (faultName === undefined) return step
  const fault = kindOf(action).faults.find((one) => one === faultName)
  if (fault === undefined) throw new Error(`${action} does not take the fault ${faultName}`)
  return { ...step, fault }
}

/** Reads steps that are separated by commas. */
export const parseSteps = (text: string): readonly Step[] => text.split(',').map(parseStep)
