// Parts of claims and slices as the reference server prints them in its messages: every field, under the name that it
// has in Go.
import { listIn, valueIn } from '../../objects/access.ts'
import type { Json, JsonObject } from '../../objects/json.ts'

/** Prints a value that may be missing. */
type Printer = (value: Json | undefined) => Json

const orNull: Printer = (value) => value ?? null
const text: Printer = (value) => value ?? ''
const listOf =
  (item: Printer): Printer =>
  (value) =>
    listIn(value).length === 0 ? null : listIn(value).map(item)
const optional =
  (print: Printer): Printer =>
  (value) =>
    value === undefined || value === null ? null : print(value)

/** Fields by their names in JSON, in Go's order. */
const struct =
  (fields: { readonly [name: string]: Printer }): Printer =>
  (value) =>
    Object.fromEntries(Object.entries(fields).map(([name, print]) => [goName(name), print(valueIn(value, name))]))

const goName = (name: string): string => (name === 'cel' ? 'CEL' : name.charAt(0).toUpperCase() + name.slice(1))

const tolerations = listOf(struct({ key: text, operator: text, value: text, effect: text, tolerationSeconds: orNull }))
const opaque = optional(struct({ driver: text, parameters: orNull }))
const capacity = optional(struct({ requests: orNull }))
const wanted = {
  deviceClassName: text,
  selectors: listOf(struct({ cel: optional(struct({ expression: text })) })),
  allocationMode: text,
  count: (value: Json | undefined): Json => value ?? 0,
}

/** The spec of a claim. */
export const printedSpec = struct({
  devices: struct({
    requests: listOf(
      struct({
        name: text,
        exactly: optional(struct({ ...wanted, adminAccess: orNull, tolerations, capacity })),
        firstAvailable: listOf(struct({ name: text, ...wanted, tolerations, capacity })),
      }),
    ),
    constraints: listOf(struct({ requests: orNull, matchAttribute: orNull, distinctAttribute: orNull })),
    config: listOf(struct({ requests: orNull, opaque })),
  }),
})

const requirements = listOf(struct({ key: text, operator: text, values: orNull }))

/** The terms of a selector of Nodes. */
export const printedTerms = listOf(struct({ matchExpressions: requirements, matchFields: requirements }))

/** The allocation of a claim. */
export const printedAllocation = struct({
  devices: struct({
    results: listOf(
      struct({
        request: text,
        driver: text,
        pool: text,
        device: text,
        adminAccess: orNull,
        tolerations,
        bindingConditions: orNull,
        bindingFailureConditions: orNull,
        shareID: orNull,
        consumedCapacity: orNull,
      }),
    ),
    config: listOf(struct({ source: text, requests: orNull, opaque })),
  }),
  nodeSelector: optional(struct({ nodeSelectorTerms: printedTerms })),
  allocationTimestamp: orNull,
})

/** An attribute of a device. */
export const printedAttribute = ({ int = null, bool = null, string = null, version = null }: JsonObject): Json => ({
  IntValue: int,
  BoolValue: bool,
  StringValue: string,
  VersionValue: version,
})
