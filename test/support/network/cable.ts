// A cable to a server of this machine, at an address of its own. Once it is cut it carries nothing more and closes
// nothing, as when a machine dies: whoever is connected hears no end, and whoever connects hears no answer.
import assert from 'node:assert/strict'
import { connect, createServer, type Server, type Socket } from 'node:net'

export class Cable {
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  #isCut = false
  /** Connections so far. */
  connections = 0

  private constructor(toPort: number) {
    this.#server = createServer({ pauseOnConnect: true }, (near) => {
      this.connections++
      this.#track(near)
      if (this.#isCut) return
      const far = this.#track(connect(toPort, '127.0.0.1'))
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const) {
        from.on('data', (bytes) => {
          if (!this.#isCut) to.write(bytes)
        })
        from.on('close', () => {
          if (!this.#isCut) to.destroy()
        })
      }
      near.resume()
    })
  }

  static async to(port: number): Promise<Cable> {
    const cable = new Cable(port)
    await new Promise<void>((resolve) => cable.#server.listen(0, '127.0.0.1', resolve))
    return cable
  }

  /** As the base address of an API. */
  get address(): string {
    const address = this.#server.address()
    assert.ok(typeof address === 'object' && address !== null)
    return `https://127.0.0.1:${address.port}`
  }

  /** From now on silence. */
  cut(): void {
    this.#isCut = true
  }

  /** New connections get through again; those of before stay dead. */
  mend(): void {
    this.#isCut = false
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket)
    socket.on('error', () => socket.destroy())
    socket.on('close', () => this.#sockets.delete(socket))
    return socket
  }
}
