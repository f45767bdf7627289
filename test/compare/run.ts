// One run of the comparison: plans the cases, chooses among them, sends them to both servers and hands back what
// differs.
import { messageOf } from '../../node/base/errors.ts'
import { stringIn } from '../../node/objects/access.ts'
import { asProtobuf, casesOf, hashOf, protobufMark } from './cases.ts'
import type { Case } from './cases.ts'
import { pathText, planChanges } from './changes.ts'
import { differencesOf } from './differences.ts'
import type { Difference } from './differences.ts'
import { earlierVersions } from './real-server.ts'
import type { Reference } from './reference.ts'
import { rootOf, schemaOf, servedKind } from './schema.ts'
import type { ServedKind } from './schema.ts'
import type { Answer } from './server.ts'
import type { Shape } from './shapes.ts'
import { startShoal } from './shoal-server.ts'
import { Side } from './side.ts'

/** Which cases are sent; all of them if nothing is set. */
export interface Choice {
  readonly kinds?: readonly string[] | undefined
  /** For the name of the shape. */
  readonly shape?: RegExp | undefined
  /** For verb and subresource: `update/status`. */
  readonly verb?: RegExp | undefined
  /** For the changed field and its value: `spec.replicas = -1`. */
  readonly path?: RegExp | undefined
  /** Only those that are sent as protobuf. */
  readonly protobuf?: boolean | undefined
  /** So many of those, drawn by the seed. */
  readonly sample?: number | undefined
  readonly seed?: number | undefined
}

/** What came of a case. */
export interface Outcome {
  readonly id: string
  readonly differences: readonly Difference[]
}

export interface Result {
  readonly outcomes: readonly Outcome[]
  /** Shapes that one of the servers does not take. */
  readonly failures: readonly string[]
}

async function kindOf(reference: Reference, shape: Shape): Promise<ServedKind> {
  const owner = shape.subresource === '' ? shape.object : shape.needs.at(-1)
  const kind = stringIn(owner, 'kind')
  const root = rootOf(earlierVersions.get(kind) ?? stringIn(owner, 'apiVersion'))
  const definitions = shape.needs.filter((needed) => needed['kind'] === 'CustomResourceDefinition')
  const openApi = await reference.document(`/openapi/v3${root}`, definitions)
  const served = servedKind(openApi, await reference.document(root, definitions), kind)
  return { ...served, schema: schemaOf(openApi, shape.kind) }
}

/** All cases of these shapes. */
export async function planCases(reference: Reference, shapes: readonly Shape[]): Promise<readonly Case[]> {
  const served: { readonly shape: Shape; readonly kind: ServedKind }[] = []
  for (const shape of shapes) served.push({ shape, kind: await kindOf(reference, shape) })
  const changes = planChanges(
    served.map(({ shape, kind }) => ({
      kind: `${shape.apiVersion} ${shape.kind}`,
      schema: kind.schema,
      object: shape.object,
    })),
  )
  const cases = served.flatMap(({ shape, kind }, at) => casesOf(shape, kind, changes[at] ?? []))
  // Shoal has no messages for the earlier versions in which the real server has some kinds.
  return [...cases, ...cases.filter(({ shape }) => !earlierVersions.has(shape.kind)).flatMap(asProtobuf)]
}

/** The cases of a choice, in their order. */
export function choose(
  cases: readonly Case[],
  { kinds, shape, verb, path, protobuf = false, sample, seed = 1 }: Choice,
): readonly Case[] {
  const wantedKinds = kinds?.map((kind) => kind.toLowerCase())
  const matching = cases.filter(
    (one) =>
      (wantedKinds?.includes(one.shape.kind.toLowerCase()) ?? true) &&
      (!protobuf || one.id.endsWith(protobufMark)) &&
      (shape?.test(one.shape.name) ?? true) &&
      (verb?.test(one.subresource === '' ? one.verb : `${one.verb}/${one.subresource}`) ?? true) &&
      (path?.test(`${pathText(one.change.path)} = ${one.change.label}`) ?? true),
  )
  if (sample === undefined) return matching
  const lots = matching.map((one) => ({ one, lot: hashOf(`${seed} ${one.id}`) })).sort((a, b) => a.lot - b.lot)
  const drawn = new Set(lots.slice(0, sample).map(({ one }) => one))
  return matching.filter((one) => drawn.has(one))
}

/** Sends the cases to both servers. `seen` is told both answers to each. */
export async function compare(
  reference: Reference,
  cases: readonly Case[],
  seen?: (id: string, real: Answer, ours: Answer) => void,
): Promise<Result> {
  const shoal = await startShoal()
  const side = new Side(shoal.server)
  const outcomes: Outcome[] = []
  const failures: string[] = []
  for (const [shape, own] of Map.groupBy(cases, (one) => one.shape)) {
    const failed =
      (server: string) =>
      (error: unknown): undefined =>
        void failures.push(`${shape.kind}/${shape.name} at ${server}: ${messageOf(error)}`)
    const [real, ours] = await Promise.all([
      reference.answers(shape, own).catch(failed('the real server')),
      side.answers(shape, own).catch(failed('Shoal')),
    ])
    for (const { id } of own) {
      const [wanted, got] = [real?.get(id), ours?.get(id)]
      if (wanted === undefined || got === undefined) continue
      seen?.(id, wanted, got)
      outcomes.push({ id, differences: differencesOf(wanted, got) })
    }
  }
  await shoal.end()
  return { outcomes, failures }
}
