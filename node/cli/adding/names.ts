// Names for the Nodes of new machines. Images give every machine the same host name, and a cluster takes each name
// once. Pure.
import { nameInUse } from './errors.ts'
import type { Survey } from './survey.ts'

/** A machine that needs a name. */
export interface Unnamed {
  readonly host: string
  readonly survey: Pick<Survey, 'hostName' | 'configuredName'>
}

/** A Node's name is also the value of a label, which has at most 63 characters; this leaves room for a number. */
const maxNameChars = 58

/** The host name as a DNS name (RFC 1123). */
function usable(hostName: string): string {
  const labels = hostName
    .toLowerCase()
    .replaceAll(/[^a-z0-9.-]/g, '-')
    .slice(0, maxNameChars)
    .split('.')
  const trimmed = labels.map((label) => label.replaceAll(/^-+|-+$/g, '')).filter((label) => label !== '')
  return trimmed.length === 0 ? 'machine' : trimmed.join('.')
}

/**
 * A name for each, by its host, and none of `taken`: its SHOAL_NAME, else its host name, else that with a number.
 * Throws SHOAL_ADD_NAME_IN_USE.
 */
export function chooseNames(machines: readonly Unnamed[], taken: readonly string[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>()
  const used = new Set(taken)
  const give = (host: string, name: string): void => {
    names.set(host, name)
    used.add(name)
  }
  const unnamed = (): readonly Unnamed[] => machines.filter(({ host }) => !names.has(host))
  for (const {
    host,
    survey: { configuredName: name },
  } of machines) {
    if (used.has(name)) throw nameInUse.make({ host, name })
    if (name !== '') give(host, name)
  }
  // Before any number is given, so that a machine called debian-2 keeps its name.
  for (const { host, survey } of unnamed()) {
    const name = usable(survey.hostName)
    if (!used.has(name)) give(host, name)
  }
  for (const { host, survey } of unnamed()) {
    const stem = usable(survey.hostName)
    let number = 2
    while (used.has(`${stem}-${number}`)) number++
    give(host, `${stem}-${number}`)
  }
  return names
}
