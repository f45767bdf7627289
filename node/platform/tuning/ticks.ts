// Keeps `process.nextTick` quick, which Node calls several times for each packet. It makes an object with computed
// keys, whose shape V8 forgets if none of them is alive at a full collection. From then on V8 never caches the shape
// again, and a tick costs six times as much. Node 24.24 has fixed this, but a container's base may have an older one.
import { executionAsyncResource } from 'node:async_hooks'

const kept: object[] = []

/** Call once in a thread, as early as can be: it keeps one such object alive. */
export function keepTickShape(): void {
  process.nextTick(() => kept.push(executionAsyncResource()))
}
