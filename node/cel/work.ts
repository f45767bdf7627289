// Counts the work that functions really do. The reference's costs leave much of it out: comparing nested lists or
// joining long ones costs 1, and a few such calls can take hours. Evaluation is synchronous, so the running one
// installs its meter here, and functions and values need not pass it along.

/** A step is about the time to read one character. An evaluation costs at least its steps divided by this. */
export const stepsPerCost = 100
/** For each value that is visited, and each character that is produced. */
const stepsPerItem = 10

type Meter = (steps: number) => void

let current: Meter | undefined

/** Reports all work of `evaluate` to `meter`, which cancels it by throwing. Evaluations can be nested. */
export function metered<Result>(meter: Meter, evaluate: () => Result): Result {
  const outer = current
  current = meter
  try {
    return evaluate()
  } finally {
    current = outer
  }
}

/** Call before reading so many characters or bytes. */
export const countSteps = (steps: number): void => current?.(steps)

/** Call before visiting so many values, or producing so many characters. */
export const countItems = (items: number): void => countSteps(items * stepsPerItem)

/** Call before a search. At worst, it compares all of `part` at each position, at native speed. */
export function countSearch(text: string, part: string): void {
  const positions = Math.max(0, text.length - part.length + 1)
  countSteps((positions * part.length) / stepsPerItem)
}
