// Writes the compose project of `bench power-cuts`: PostgreSQL with a volume, and a web service that starts quickly.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { startDatabase } from '../../../support/images/postgres-image.ts'

/** Of the web service, which has the paths `/write?ID`, `/rows` and `/version` below `/cgi-bin/shop`. */
export const webHost = 'shop.example.test'
/** Of the service `page`. */
export const pageHost = 'page.example.test'

/** What differs between deployments. */
export interface Release {
  /** Another number replaces the Pods of both the database and the web service. */
  readonly version: number
  /** The image of a third service. */
  readonly page?: { readonly image: string } | { readonly build: string }
}

const handler = String.raw`#!/bin/sh
sql() { psql -qAtc "create table if not exists visits (id integer primary key); $1" 2>&1; }
export PGOPTIONS=--client-min-messages=error PGCONNECT_TIMEOUT=3
case $PATH_INFO in
  /write) body=$(sql "insert into visits values ($QUERY_STRING) returning id") ;;
  /rows) body=$(sql "select coalesce(json_agg(id), '[]') from visits") ;;
  /version) body=$VERSION ;;
esac || printf 'Status: 500 Failed\r\n'
printf 'Content-Type: text/plain\r\n\r\n%s' "$body"
`

const startWeb =
  'mkdir -p /www/cgi-bin && cp /handler /www/cgi-bin/shop && chmod -R 755 /www && exec httpd -f -p 8080 -h /www'

/** Writes all files of the project into the folder. */
export async function writeProject(folder: string, { version, page }: Release): Promise<void> {
  const common = {
    image: 'localhost/postgres-base:latest',
    environment: { PGHOST: 'db', PGUSER: 'postgres', PGPASSWORD: 'cuts', VERSION: String(version) },
    restart: 'always',
    stop_grace_period: '1s',
  }
  const services = {
    db: { ...common, command: 'sh /start', expose: [5432], volumes: ['data:/data:nocopy', './start:/start:ro'] },
    web: {
      ...common,
      command: ['sh', '-c', startWeb],
      volumes: ['./handler:/handler:ro'],
      'x-shoal': { host: webHost, port: 8080 },
    },
    page: page === undefined ? undefined : { ...page, 'x-shoal': { host: pageHost, port: 8080 } },
  }
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'compose.yaml'), JSON.stringify({ name: 'shop', services, volumes: { data: {} } }))
  await writeFile(join(folder, 'start'), startDatabase)
  await writeFile(join(folder, 'handler'), handler)
}
