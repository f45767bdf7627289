// A webhook that prints a line for each request: the body of a message, or `ping`.
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

const server = createServer((request, response) => {
  void text(request).then((body) => {
    console.log(request.method === 'GET' ? 'ping' : body)
    response.end()
  }, console.error)
})
server.listen(Number(process.argv[3]), process.argv[2], () => console.log('listening'))
process.stdin.resume().on('end', () => process.exit())
