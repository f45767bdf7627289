// Serves gRPC to other programs on this machine, on a Unix socket: device plugins register themselves, and monitors ask
// which Pod has what. Calls have one question and one answer. What they mean is their handlers' affair.
import { rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { Server as SocketServer, Socket } from 'node:net'
import { compose } from 'node:stream'
import { Server, ServerCredentials, status as codes } from '@grpc/grpc-js'
import type { ServerUnaryCall, sendUnaryData } from '@grpc/grpc-js'
import type protobuf from 'protobufjs'
import { required } from '../../protocol/base/assert.ts'
import { messageOf } from '../base/errors.ts'
import { PathAuthority } from '../platform/path-authority.ts'
import { methodDefinition } from './rpc.ts'

/**
 * Each answers one method. What it rejects with is told to the caller. The type parameter names the request, whose
 * fields the decoder has checked.
 */
type Handlers<Request> = { readonly [method: string]: (request: Request) => object | Promise<object> }

export class RpcServer {
  readonly #server = new Server()
  readonly #listener: SocketServer
  readonly #sockets = new Set<Socket>()

  constructor() {
    const injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure())
    this.#listener = createServer((socket) => {
      this.#sockets.add(socket)
      socket.once('close', () => this.#sockets.delete(socket))
      injector.injectConnection(compose(socket, new PathAuthority()))
    })
  }

  serve<Request>(service: protobuf.Service, handlers: Handlers<Request>): void {
    const methods = Object.entries(handlers).map(
      ([name, handler]) => [name, required(service.methods[name], `method ${name}`), handler] as const,
    )
    this.#server.addService(
      Object.fromEntries(methods.map(([name, method]) => [name, methodDefinition(method)])),
      Object.fromEntries(
        methods.map(([name, , handler]) => [
          name,
          (call: ServerUnaryCall<object, object>, answer: sendUnaryData<object>) => {
            Promise.try(handler, call.request as Request).then(
              (message) => answer(null, message),
              (error: unknown) => answer({ code: codes.UNKNOWN, details: messageOf(error) }),
            )
          },
        ]),
      ),
    )
  }

  /** What an earlier life has left at the path is replaced: others watch for a new socket there. */
  async listen(path: string): Promise<void> {
    await rm(path, { force: true })
    await new Promise<void>((resolve, reject) => {
      this.#listener.once('error', reject)
      this.#listener.listen(path, () => {
        this.#listener.off('error', reject)
        resolve()
      })
    })
  }

  async stop(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#listener.close(() => resolve()))
    this.#server.forceShutdown()
    for (const socket of this.#sockets) socket.destroy()
    await closed
  }
}
