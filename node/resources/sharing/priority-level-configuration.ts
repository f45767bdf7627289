// Priority levels: how many requests of a kind the API handles at once, and what becomes of the others (apiserver/flow/flow-control.ts).
// Source: Kubernetes API reference, flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration; messages as recorded.
import { has, mapField, numberIn, objectIn, stringIn, withDefaults, withNumbers } from '../../objects/access.ts'
import type { LimitedPriorityLevelConfiguration, LimitResponse, PriorityLevelConfiguration, QueuingConfiguration } from '../../objects/generated/flowcontrol-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name } from '../cells.ts'
import { checkWord } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { noEffect } from '../no-effect.ts'
import type { StrategyContext } from '../types.ts'
import { validateFlowStatus } from './flow-status.ts'

type Level = JsonOf<PriorityLevelConfiguration>
type Limited = JsonOf<LimitedPriorityLevelConfiguration>

const queuesMost = 10_000_000
/** Kubernetes deals a flow its queues from a hash of so many bits. */
const hashBits = 60

function limitedDefaults(limited: Limited): JsonObject {
  const withQueues = mapField(limited, 'limitResponse', (response) =>
    mapField(response, 'queuing', (queuing) => withNumbers(queuing, { queues: 64, handSize: 8, queueLengthLimit: 50 })))
  return withDefaults(withQueues, { nominalConcurrencyShares: 30, lendablePercent: 0 })
}

const defaults = (level: Level): JsonObject => mapField(level, 'spec', (spec) =>
  mapField(mapField(spec, 'limited', limitedDefaults), 'exempt', (exempt) => withDefaults(exempt, { nominalConcurrencyShares: 0, lendablePercent: 0 })))

function validateQueuing(errors: FieldErrors, queuing: JsonOf<QueuingConfiguration>, path: string): void {
  for (const field of ['queueLengthLimit', 'queues', 'handSize'] as const) {
    const value = numberIn(queuing, field) ?? 0
    if (value <= 0) errors.invalid(`${path}.${field}`, value, 'must be positive')
  }
  const [queues, hand] = [numberIn(queuing, 'queues') ?? 0, numberIn(queuing, 'handSize') ?? 0]
  if (queues > queuesMost) errors.invalid(`${path}.queues`, queues, `must not be greater than ${queuesMost}`)
  if (hand <= 0) return
  if (hand > queues) errors.invalid(`${path}.handSize`, hand, `should not be greater than queues (${queues})`)
  else if (Math.log2(queues) * hand > hashBits) {
    errors.invalid(`${path}.handSize`, hand, `required entropy bits of deckSize ${queues} and handSize ${hand} should not be greater than ${hashBits}`)
  }
}

function validateResponse(errors: FieldErrors, response: JsonOf<LimitResponse>, path: string): void {
  checkWord(errors, `${path}.type`, stringIn(response, 'type'), ['Queue', 'Reject'])
  if (response.type === 'Reject' && has(response, 'queuing')) errors.forbidden(`${path}.queuing`, 'must be nil if limited.limitResponse.type is not Limited')
  if (response.type !== 'Queue') return
  if (has(response, 'queuing')) validateQueuing(errors, objectIn(response, 'queuing'), `${path}.queuing`)
  else errors.required(`${path}.queuing`, 'must not be empty if limited.limitResponse.type is Limited')
}

function validateShares(errors: FieldErrors, part: JsonOf<Pick<LimitedPriorityLevelConfiguration, 'nominalConcurrencyShares' | 'lendablePercent'>>, path: string): void {
  const shares = numberIn(part, 'nominalConcurrencyShares') ?? 0
  if (shares < 0) errors.invalid(`${path}.nominalConcurrencyShares`, shares, 'must be a non-negative integer')
  const lendable = numberIn(part, 'lendablePercent') ?? 0
  if (lendable < 0 || lendable > 100) errors.invalid(`${path}.lendablePercent`, lendable, 'must be between 0 and 100, inclusive')
}

function validateLimited(errors: FieldErrors, limited: Limited): void {
  validateShares(errors, limited, 'spec.limited')
  validateResponse(errors, objectIn(limited, 'limitResponse'), 'spec.limited.limitResponse')
  const borrowed = numberIn(limited, 'borrowingLimitPercent') ?? 0
  if (borrowed < 0) errors.invalid('spec.limited.borrowingLimitPercent', borrowed, 'if specified, must be a non-negative integer')
}

function validate(errors: FieldErrors, level: Level, _old: Level | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateFlowStatus(errors, level)
  const spec = objectIn(level, 'spec')
  const type = stringIn(spec, 'type')
  if ((type === 'Exempt') !== (name(level) === 'exempt')) errors.invalid('spec.type', type, "must be 'Exempt' if and only if `name` is 'exempt'")
  checkWord(errors, 'spec.type', type, ['Exempt', 'Limited'])
  if (type === 'Exempt') {
    if (has(spec, 'limited')) errors.forbidden('spec.limited', 'must be nil if the type is not Limited')
    validateShares(errors, objectIn(spec, 'exempt'), 'spec.exempt')
  }
  if (type !== 'Limited') return
  if (has(spec, 'exempt')) errors.forbidden('spec.exempt', 'must be nil if the type is Limited')
  if (has(spec, 'limited')) validateLimited(errors, objectIn(spec, 'limited'))
  else errors.required('spec.limited', 'must not be empty when type is Limited')
}

function warnings(level: Level): readonly string[] {
  const amounts = {
    'spec.limited.lendablePercent': numberIn(level, 'spec', 'limited', 'lendablePercent'),
    'spec.limited.borrowingLimitPercent': numberIn(level, 'spec', 'limited', 'borrowingLimitPercent'),
    'spec.exempt.lendablePercent': numberIn(level, 'spec', 'exempt', 'lendablePercent'),
  }
  return Object.entries(amounts).flatMap(([field, amount = 0]) => (amount > 0 ? [noEffect(field, 'levels neither lend nor borrow')] : []))
}

const orNoNumber = (value: number | undefined): Json => value ?? '<none>'

export const priorityLevelConfigurations = defineKind({
  key: 'flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations',
  definition: 'io.k8s.api.flowcontrol.v1.PriorityLevelConfiguration',
  subresources: ['status'], hasGeneration: true, defaults, validate, warnings,
  cells: (level, nowMs) => [
    name(level), stringIn(level, 'spec', 'type'), orNoNumber(numberIn(level, 'spec', 'limited', 'nominalConcurrencyShares')),
    ...(['queues', 'handSize', 'queueLengthLimit'] as const).map((field) => orNoNumber(numberIn(level, 'spec', 'limited', 'limitResponse', 'queuing', field))), age(level, nowMs),
  ],
})
