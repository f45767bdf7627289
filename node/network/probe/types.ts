// What the daemon and a probe's process tell each other.

/** The TCP port on which every probe echoes. Probes of different versions talk to each other. */
export const echoPort = 7_007

/** What a probe is to try. */
export interface ProbeTask {
  readonly dnsAddress: string
  /** A Service that every cluster has. */
  readonly service: { readonly name: string; readonly address: string; readonly port: number }
  /** The addresses of other probes. */
  readonly targets: readonly string[]
  /** For how many seconds it tries what fails. */
  readonly seconds: number
}

/** What a probe found. */
export interface ProbeResult {
  readonly dns: boolean
  readonly service: boolean
  /** For each target, the largest kind of packet that went there and back. */
  readonly targets: readonly ('large' | 'small' | 'none')[]
}
