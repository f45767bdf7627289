// Recordings: conversations that were chosen by hand, with the real server's answers. `npm run compare:record` asks
// that server anew, and the golden tests play them to Shoal, where no real server is needed.
import { stringIn } from '../../node/objects/access.ts'
import type { JsonObject } from '../../node/objects/json.ts'
import { widgets } from '../support/api/custom-resources.ts'
import { normalise } from './normalise.ts'
import type { Answer, Request, Server } from './server.ts'
import { Side } from './side.ts'

/** The files of conversations. Each is played in the namespace of its name. */
export const conversationFiles = ['defaults', 'errors', 'patches'] as const

export interface Step {
  /** `<uid>` and `<version>` in its body stand for those of the object as it was last seen. */
  readonly request: Request
  readonly answer: Answer
}

export interface Conversation {
  readonly id: string
  /** Objects that are stored while it lasts. */
  readonly setup: readonly JsonObject[]
  readonly steps: readonly Step[]
}

async function playSteps(
  server: Server,
  steps: readonly Step[],
  stored: JsonObject | undefined,
): Promise<readonly Step[]> {
  const played: Step[] = []
  let seen = stored
  for (const { request } of steps) {
    const text = JSON.stringify(request)
      .replaceAll('<uid>', stringIn(seen, 'metadata', 'uid'))
      .replaceAll('<version>', stringIn(seen, 'metadata', 'resourceVersion'))
    const { code, body, warnings } = await server.send(JSON.parse(text))
    if (code < 300) seen = body
    played.push({ request, answer: { code, ...normalise({ body, warnings }) } })
  }
  return played
}

/** The conversations with the answers of this server. */
export async function play(
  server: Server,
  namespace: string,
  conversations: readonly Conversation[],
): Promise<readonly Conversation[]> {
  const side = new Side(server)
  const played: Conversation[] = []
  await side.makeNamespace(namespace)
  await side.holding([widgets], namespace, async () => {
    for (const { id, setup, steps } of conversations) {
      played.push({
        id,
        setup,
        steps: await side.holding(setup, namespace, (stored) => playSteps(server, steps, stored)),
      })
    }
  })
  return played
}
