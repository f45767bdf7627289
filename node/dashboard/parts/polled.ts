// A document of the API that cannot be watched. It is fetched at intervals while the page is visible.
import { useEffect, useState } from 'preact/hooks'
import { read, Refused } from '../api.ts'
import { wordsOf } from './pieces.ts'

/** The last answer, and why the last request failed, if it did. */
export interface Polled<T> {
  readonly view: T | undefined
  readonly trouble: string
  readonly isForbidden?: boolean
  readonly refresh: () => void
}

/** The document at this path. */
export function usePolled<T>(path: string, everyMs: number): Polled<T> {
  const [seen, see] = useState<Omit<Polled<T>, 'refresh'>>({ view: undefined, trouble: '' })
  const [round, setRound] = useState(0)
  useEffect(() => {
    const stop = new AbortController()
    const fail = (error: unknown): void => {
      const isForbidden = error instanceof Refused && error.code === 403
      if (!stop.signal.aborted) see(({ view }) => ({ view, trouble: wordsOf(error), isForbidden }))
    }
    const look = (): void => {
      if (!document.hidden) read<T>(path, stop.signal).then((view) => see({ view, trouble: '' }), fail)
    }
    look()
    const timer = setInterval(look, everyMs)
    document.addEventListener('visibilitychange', look, { signal: stop.signal })
    return () => {
      stop.abort()
      clearInterval(timer)
    }
  }, [path, round])
  return { ...seen, refresh: () => setRound((last) => last + 1) }
}
