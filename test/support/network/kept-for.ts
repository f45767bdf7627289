// Asks a server how long it keeps a connection without a request.
import { once } from 'node:events'
import { Agent, get, type RequestOptions } from 'node:https'

/** Its header Keep-Alive, which Node makes of the same number as its timer. */
export async function keptFor(options: RequestOptions): Promise<string | undefined> {
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false })
  const [answer] = await once(get({ ...options, agent }), 'response')
  await once(answer.resume(), 'end')
  agent.destroy()
  return answer.headers['keep-alive']
}
