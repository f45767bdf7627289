// Writes the compose project of `bench deploy`: a web server in Node.js, on a base image about as large as node:slim.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** The image that is built of the project's folder. */
export const image = 'localhost/shop:latest'

/** The published port. */
export const port = 8080

const dockerfile = `FROM localhost/postgres-node:1
WORKDIR /app
COPY server.js .
CMD ["node", "server.js"]
`

const server = (page: string): string => `
const server = require('node:http').createServer((request, response) => response.end('${page}'))
server.listen(${port})
process.on('SIGTERM', () => server.close())
`

const composeFile = `name: shop
services:
  web:
    image: ${image}
    ports: ["${port}:${port}"]
`

/** Docker waits one interval before the first check, so a longer one would count in Shoal's favour. */
const healthcheck = `    healthcheck: { test: "wget -qO- http://127.0.0.1:${port}", interval: 1s, retries: 30 }\n`

/** Writes all files of the project. Its server answers every request with `page`. */
export async function writeProject(folder: string, page: string, hasHealthcheck: boolean): Promise<void> {
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'Dockerfile'), dockerfile)
  await writeFile(join(folder, 'server.js'), server(page))
  await writeFile(join(folder, 'compose.yaml'), hasHealthcheck ? composeFile + healthcheck : composeFile)
}
