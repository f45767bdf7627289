// Collects what cannot be honoured while a project is read and converted, so that its author learns all of it at once.
import { compareTexts } from '../../../protocol/base/text-order.ts'
import type { Finding, Origin } from './types.ts'

/** Each once, by file and line. What an anchor brings into several services has one place, so it is said once. */
function sorted(findings: readonly Finding[]): readonly Finding[] {
  const same = Map.groupBy(findings, ({ file, line, text }) => JSON.stringify([file, line, text]))
  const firsts = [...same.values()].flatMap((group) => group.slice(0, 1))
  return firsts.sort((a, b) => compareTexts(a.file, b.file) || a.line - b.line)
}

export { compareTexts }

export class Findings {
  readonly #warnings: Finding[]
  readonly #refusals: Finding[]

  constructor(warnings: readonly Finding[] = [], refusals: readonly Finding[] = []) {
    this.#warnings = [...warnings]
    this.#refusals = [...refusals]
  }

  /** The project is deployed without it. */
  warn({ file, line, key }: Origin, text: string): void {
    this.#warnings.push({ file, line, key, text })
  }

  /** Going on would lose data, open something, or cannot work. */
  refuse({ file, line, key }: Origin, text: string): void {
    this.#refusals.push({ file, line, key, text })
  }

  get warnings(): readonly Finding[] {
    return sorted(this.#warnings)
  }

  get refusals(): readonly Finding[] {
    return sorted(this.#refusals)
  }
}
