// How `shoal doctor` prints single points of failure.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { availabilityLines } from '../../../../node/cli/why/availability-lines.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { analyse, database, ingress, layouts, machine, pod, service, web } from '../../why/availability/clusters.ts'

describe('cli / why / availability lines', () => {
  it('are information: doctor finds nothing wrong, and has them in its JSON too', async () => {
    const availability = analyse(layouts.oneHome, [...web('server'), ...database('server')])
    const command = new TestCommand()
    try {
      await command.serve({ 'GET /doctor': () => Promise.resolve({ findings: [], views: [], availability }) })
      const { status, out } = await command.ask('doctor')
      deepEqual([status, out[0]], [0, 'nothing is wrong'])
      deepEqual(out.slice(out.indexOf('  host shop.test') + 1, out.indexOf('  site rented')), [
        '    without server: stops serving until it is back',
        '      visitors have no other way in [1]',
        '      the volume shop/data is there [2]',
        '    without the line of home: only changes stop',
        '      the quorum is lost [3]',
      ])
      equal(out.filter((line) => line.includes('] A quorum survives the loss of one line')).length, 1)
      deepEqual(JSON.parse((await command.ask('doctor', '--json')).out.join('\n')).availability, availability)
    } finally {
      await command.end()
    }
  })

  it('stay short for 1,000 machines with 1,000 hosts', () => {
    const machines = Array.from({ length: 1_000 }, (_, at) => machine(`m${at}`, `site${at % 100}`, { votes: at < 5 }))
    const objects = machines.flatMap(({ name }) => [ingress(`${name}.test`, name), service(name, {}), pod(name, name)])
    const report = analyse(machines, objects)
    const lines = availabilityLines(report, false)
    ok(lines.length < 40 && lines.every((line) => line.length < 160), lines.join('\n'))
    match(lines.join('\n'), /and 996 more \(--verbose lists them\)/)
    equal(availabilityLines(report, true).filter((line) => line.startsWith('  host ')).length, 1_000)
  })
})
