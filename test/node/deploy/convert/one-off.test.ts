// Which services without `restart` run once.
import { equal } from 'node:assert/strict'
import type { ConvertOptions } from '../../../../node/deploy/convert/types.ts'
import { converted } from '../../../support/projects/folders.ts'

const conversionOf = (name: string, service: object, options?: ConvertOptions) =>
  converted(JSON.stringify({ services: { [name]: { image: 'app', ...service } } }), options).conversion

describe('deploy / convert / one-off', () => {
  for (const [kind, name, command] of [
    ['Job', 'rows', "sh -c 'echo row >> /d/rows; cat /d/rows'"],
    ['Job', 'load', `sh -c "sleep 5 && psql -c 'select 1; select 2'"`],
    ['Job', 'app', 'bundle exec rails db:migrate'],
    ['Job', 'db-seed', 'node fill.js'],
    ['Deployment', 'app', 'celery -A shop worker'],
    ['Deployment', 'app', "sh -c 'rake db:migrate && sidekiq'"],
    ['Deployment', 'app', 'dumb-init mirror --bootstrap-server kafka'],
    ['Deployment', 'app', 'node bootstrap.js'],
    ['Deployment', 'app', './migrate-and-run.sh'],
    ['Deployment', 'setup', "sh -c 'mkdir /x; sleep infinity'"],
    ['Deployment', 'app', "sh -c 'while true; do date; sleep 1; done'"],
    ['Deployment', 'migration-worker', 'node main.js'],
  ] as const) {
    it(`${name}: ${command} is a ${kind}`, () => equal(conversionOf(name, { command }).workloads[0]?.object.kind, kind))
  }

  it('leaves a Deployment that is deployed as it is', () => {
    const { objects: live } = conversionOf('seed', { command: 'node seed.js', restart: 'always' })
    equal(conversionOf('seed', { command: 'node seed.js' }, { live }).workloads[0]?.object.kind, 'Deployment')
  })
})
