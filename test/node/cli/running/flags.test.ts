// Command lines that the commands for a deployed project refuse before they connect.
import { equal, match } from 'node:assert/strict'
import { TestCommand } from '../../../support/cli/command.ts'

const refusals = {
  'exec --privileged web sh': /--privileged is not supported/,
  'exec web -T sh': /put Shoal's flags before the service/,
  'run -v a:b web': /--volume is not supported/,
  'run -p 8080:80 web': /-p names the project/,
  'run --pull sometimes web': /always, missing or never/,
  'scale web=-1': /SERVICE=REPLICAS/,
  '-p shop ps --format {{.Name}}': /templates are not supported/,
  'ps --status up': /one of created, running/,
  'ls --filter a=b': /name=VALUE/,
  'logs --since 1h': /a service or -p/,
  'logs web --peer 2': /the daemon log/,
  'logs web db --index 1': /exactly one service/,
  'cp web:/a db:/b': /one local path/,
  'cp ./a:b c': /one local path/,
  'port-forward db 53/udp': /TCP ports/,
  'port-forward db 70000:80': /TCP ports/,
}

describe('cli / running / flags', () => {
  let command: TestCommand
  before(() => void (command = new TestCommand()))
  after(() => command.end())

  for (const [line, message] of Object.entries(refusals)) {
    it(line, async () => {
      const { status, err } = await command.run(...line.split(' '))
      match(err.join('\n'), message)
      equal(status, 2)
    })
  }
})
