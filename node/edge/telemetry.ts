// The log and the metrics of the edge process. They are kept until the daemon fetches them with a ping.
import { type LogFields, type Logger, silentLogger } from '../base/logger.ts'
import { type Metrics, noMetrics } from '../base/metrics.ts'
import { keptLogLines } from './limits.ts'
import type { LogLine, Pong } from './messages.ts'

/** See the head of this file. */
export class EdgeTelemetry {
  readonly #lines: LogLine[] = []
  readonly #answers = new Map<string, number>()

  readonly logger: Logger = {
    ...silentLogger,
    child: () => this.logger,
    warn: (message, fields) => this.#log('warn', message, fields),
    error: (message, fields) => this.#log('error', message, fields),
  }

  /** For the DNS server, whose one counter has one label. */
  readonly dnsMetrics: Metrics = {
    ...noMetrics,
    counter: ({ labels: [label] }) => ({
      add: (labels, amount = 1) => {
        const source = label === undefined ? '' : labels[label]
        this.#answers.set(source, (this.#answers.get(source) ?? 0) + amount)
      },
    }),
  }

  /** Takes out what has gathered. */
  take(): Pong {
    const dnsAnswers = [...this.#answers]
    this.#answers.clear()
    return { kind: 'pong', dnsAnswers, log: this.#lines.splice(0) }
  }

  #log(severity: LogLine['severity'], message: string, { error, ...others }: LogFields = {}): void {
    if (this.#lines.length >= keptLogLines) return
    this.#lines.push({ severity, message, fields: { ...others, error: error instanceof Error ? error.stack : error } })
  }
}
