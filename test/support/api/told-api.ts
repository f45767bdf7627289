// An API that costs nothing, for measuring those who follow it: it lists what it was given, and passes on the changes
// that it is told.
import type { ApiObject, ApiRequest, ApiWatchEvent, Transport } from '../../../node/client/types.ts'

/**
 * `lists` are by resource, such as `services`. Selectors are ignored, and of each resource the last watch hears of
 * changes.
 */
export class ToldApi implements Transport {
  readonly #lists: ReadonlyMap<string, readonly ApiObject[]>
  readonly #told = new Map<string, (event: ApiWatchEvent) => void>()

  constructor(lists: ReadonlyMap<string, readonly ApiObject[]>) {
    this.#lists = lists
  }

  send({ path }: ApiRequest): Promise<unknown> {
    return Promise.resolve({
      metadata: { resourceVersion: '1' },
      items: this.#lists.get(path.split('/').at(-1) ?? '') ?? [],
    })
  }

  tell(resource: string, object: ApiObject): void {
    this.#told.get(resource)?.({ type: 'MODIFIED', object })
  }

  async *watch({ path }: ApiRequest, signal: AbortSignal): AsyncIterable<ApiWatchEvent> {
    const waiting: ApiWatchEvent[] = []
    let wake = (): void => undefined
    this.#told.set(path.split('/').at(-1) ?? '', (event) => {
      waiting.push(event)
      wake()
    })
    signal.addEventListener('abort', () => wake(), { once: true })
    while (!signal.aborted) {
      const event = waiting.shift()
      if (event !== undefined) yield event
      else await new Promise<void>((resolve) => (wake = resolve))
    }
  }
}
