// Stored instants can lie in the future: all clocks were ahead once, and are right again. Whatever waits for such an
// instant would stand still until it has come, so it asks here first.

/** An instant that is ahead by less is taken as it is: clocks that are right differ a little, too. */
export const aheadMostMs = 5 * 60_000

/** Whether an instant that should have passed lies in the future, so that it tells nothing of how long ago it was. */
export const isAhead = (stampMs: number, nowMs: number): boolean => stampMs > nowMs + aheadMostMs

/** For what waits some time after an instant: the instant, or 1970 if it lies ahead, so that the wait is over. */
export const pastMs = (stampMs: number, nowMs: number): number => (isAhead(stampMs, nowMs) ? 0 : stampMs)
