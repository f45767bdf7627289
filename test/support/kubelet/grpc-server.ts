// A gRPC server at a Unix socket whose services are described by .proto files, as plugins of the kubelet are: `serve`
// starts one, and each handler gets the decoded request and answers with an object, or rejects with
// `refuse(code, message)`.
import { rmSync } from 'node:fs'
import { Server, ServerCredentials } from '@grpc/grpc-js'
import type { sendUnaryData, ServerUnaryCall, status } from '@grpc/grpc-js'
import protobuf from 'protobufjs'

/** Answers one method. The signal is given when the caller no longer waits. */
export type Handler = (request: never, signal: AbortSignal) => Promise<object> | object

export interface ServedService {
  /** Path of the .proto file. */
  readonly file: string
  /** With its package, as `csi.v1.Node`. */
  readonly name: string
  readonly handlers: { readonly [method: string]: Handler }
}

/** An error that the caller gets with this code. */
export const refuse = (code: status, details: string): Error => Object.assign(new Error(details), { code, details })

const conversion = { longs: Number, enums: String, defaults: true, arrays: true, objects: true, oneofs: true }

/** Listens at `socket`; what lay there before is removed. */
export async function serve(socket: string, services: readonly ServedService[]): Promise<Server> {
  const server = new Server()
  for (const { file, name, handlers } of services) {
    const service = protobuf.loadSync(file).resolveAll().lookupService(name)
    for (const [method, handler] of Object.entries(handlers)) {
      const { resolvedRequestType: asked, resolvedResponseType: answered } = service.methods[method] ?? {}
      if (asked === undefined || asked === null || answered === undefined || answered === null)
        throw new Error(`${name} has no method ${method}`)
      const path = `/${name}/${method}`
      server.register(
        path,
        (call: ServerUnaryCall<object, object>, answer: sendUnaryData<object>) => {
          const ended = new AbortController()
          call.on('cancelled', () => ended.abort())
          Promise.resolve(call.request)
            .then((request) => handler(request as never, ended.signal))
            .then(
              (value) => answer(null, value),
              (error) => answer(error),
            )
        },
        (value: object) => Buffer.from(answered.encode(answered.fromObject(value)).finish()),
        (bytes: Buffer) => asked.toObject(asked.decode(bytes), conversion),
        'unary',
      )
    }
  }
  rmSync(socket, { force: true })
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix:${socket}`, ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(error),
    )
  })
  return server
}
