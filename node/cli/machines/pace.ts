// How fast `shoal up` makes machines: so many at a time that each soon has its turn of the processor, and waits that
// grow with the number of peers and shrink with the machine's cores. A daemon takes some seconds of a core until it is
// Ready.
export interface Pace {
  /** Machines that start, or join, at a time. */
  readonly atOnce: number
  /** Until a daemon answers, or a cluster is formed of those that do. */
  readonly daemonMs: number
  /** From then on until every peer is Ready. */
  readonly readyMs: number
}

/** Few machines start all at once: that is fastest where they have a core or two between them. */
const leastAtOnce = 4

/** The pace for `peers` machines on a machine with `cores` cores. */
export function paceFor(peers: number, cores: number): Pace {
  const share = peers / Math.max(1, cores)
  return {
    atOnce: Math.max(leastAtOnce, cores * 2),
    daemonMs: 30_000 + share * 10_000,
    readyMs: 90_000 + share * 20_000,
  }
}

/** Runs `step` for each, at most so many at a time. The first failure ends it; steps that run are not waited for. */
export async function inTurns<T>(
  items: readonly T[],
  atOnce: number,
  step: (item: T) => Promise<unknown>,
): Promise<void> {
  const left = items[Symbol.iterator]()
  let failed = false
  const work = async (): Promise<void> => {
    for (const item of left) {
      if (failed) return
      await step(item)
    }
  }
  try {
    await Promise.all(Array.from({ length: Math.min(atOnce, items.length) }, work))
  } finally {
    failed = true
  }
}
