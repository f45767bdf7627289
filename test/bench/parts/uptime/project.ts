// Writes the compose project of `bench uptime`: a web service, PostgreSQL with a volume, and a migration.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { build } from 'esbuild'
import { startDatabase } from '../../../support/images/postgres-image.ts'

/** The name under which visitors reach the web service. */
export const host = 'shop.example.test'

/** What differs between deployments of the project. */
export interface ProjectOptions {
  /** Of the web service. */
  readonly replicas: number
  /** Whether the volume has a copy, from which it starts by itself if its machine is gone. */
  readonly comesBack: boolean
  /** Whether the volume has a copy, from which a person can recover it. */
  readonly hasCopy?: boolean
  /** Of the web service. Another number replaces its Pods. */
  readonly version?: number
}

/** The shortest `come_back_after` that Shoal accepts. */
export const comeBackSeconds = 10

const comeBack = `{ x-shoal: { copies: 1, copy_every: 1m, come_back_after: ${comeBackSeconds}s } }`

function volumeOf({ comesBack, hasCopy = false }: ProjectOptions): string {
  if (comesBack) return comeBack
  return hasCopy ? '{ x-shoal: { copies: 1 } }' : ''
}

const composeFile = (options: ProjectOptions): string => `
name: shop
x-common: &common
  image: localhost/postgres-node:1
  environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: "\${PASSWORD}" }
services:
  db:
    <<: *common
    command: sh /start
    stop_grace_period: 3s
    volumes: [data:/data, ./start-database:/start:ro]
    networks: [back]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 3s, timeout: 10s, retries: 30 }
  migrate:
    <<: *common
    command: psql -c 'create table if not exists visits (id integer primary key)'
    networks: [back]
    depends_on: { db: { condition: service_healthy } }
  web:
    <<: *common
    command: node /web-service.cjs v${options.version ?? 1}
    volumes: [./web-service.cjs:/web-service.cjs:ro]
    networks: [front, back]
    deploy: { replicas: ${options.replicas} }
    depends_on: { migrate: { condition: service_completed_successfully } }
    x-shoal: { host: ${host}, port: 8080 }
volumes:
  data: ${volumeOf(options)}
networks: { front: , back: }
`

/** Writes all files of the project into the folder. */
export async function writeProject(folder: string, options: ProjectOptions): Promise<void> {
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'compose.yaml'), composeFile(options))
  await writeFile(join(folder, '.env'), 'PASSWORD=uptime\n')
  await writeFile(join(folder, 'start-database'), startDatabase)
  await build({
    entryPoints: [join(import.meta.dirname, 'web-service.ts')],
    outfile: join(folder, 'web-service.cjs'),
    tsconfigRaw: '{}',
    platform: 'node',
    bundle: true,
    minify: true,
  })
}
