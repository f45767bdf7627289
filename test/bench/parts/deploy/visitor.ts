// visitor.ts URL: requests a page over and over, each time on a new connection, until its standard input ends. It
// prints a line for each request: the page, or nothing if the request failed.
import { get } from 'node:http'
import { text } from 'node:stream/consumers'

const intervalMs = 25
const timeoutMs = 2_000
const [url = ''] = process.argv.slice(2)

function visit(): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { agent: false, signal: AbortSignal.timeout(timeoutMs) }
    get(url, options, (response) => resolve(text(response))).on('error', reject)
  })
}

const print = (line: string): void => void process.stdout.write(`${line}\n`)

// A request that hangs does not delay the next one.
const timer = setInterval(() => void visit().then(print, () => print('')), intervalMs)
process.stdin.resume().once('end', () => clearInterval(timer))
