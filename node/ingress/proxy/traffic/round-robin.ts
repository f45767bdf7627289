// Spreads requests over the endpoints of a Service. Each list of endpoints has its own position: with a shared one,
// Services that are asked in turn would always get the same replica.
import { ingressTries } from '../../../network/limits.ts'
import type { Backend } from '../../../network/proxy/model.ts'

const positions = new WeakMap<readonly Backend[], number>()

/** The backends that the next request or connection tries, in order. */
export function inTurn(backends: readonly Backend[]): readonly Backend[] {
  if (backends.length < 2) return backends
  // Every table brings new lists, so a fixed start would favour the first replica.
  const start = positions.get(backends) ?? Math.floor(Math.random() * backends.length)
  positions.set(backends, (start + 1) % backends.length)
  return [...backends.slice(start), ...backends.slice(0, start)].slice(0, ingressTries)
}
