// What `shoal add` takes for a host, and what it reads from ssh's configuration.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { checkDestination, routeOf } from '../../../../node/cli/adding/destination.ts'
import { badArgument } from '../../../../node/cli/errors.ts'

describe('cli / adding / destination', () => {
  it('takes the forms of ssh', () => {
    const good = [
      'alpha',
      'pi@192.0.2.1',
      'first.last@corp@a-b.example.org',
      'root@2001:db8::1',
      'ssh://me@host:2222',
      'ssh://[2001:db8::1]:22',
    ]
    for (const text of good) checkDestination(text)
  })

  it('takes nothing that could be an option, or mean something to a shell', () => {
    const bad = [
      '',
      '-V',
      '-oPort=1',
      'me@-V',
      '-l@host',
      'ssh://-V',
      'a b',
      'a;b',
      '$(a)',
      'a`b`',
      'a\n',
      'me@',
      'host:22',
    ]
    for (const text of bad) throws(() => checkDestination(text), badArgument.is, text)
  })

  it('reads the route', () => {
    deepEqual(routeOf('user pi\nhostname 192.0.2.1\nport 2222\nproxyusefdpass no\n'), {
      hostName: '192.0.2.1',
      port: 2222,
      isProxied: false,
    })
    for (const proxy of ['proxyjump gate', 'proxycommand nc %h %p'])
      equal(routeOf(`hostname a\nport 22\n${proxy}\n`).isProxied, true)
  })
})
