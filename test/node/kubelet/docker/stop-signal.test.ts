// A Pod's own stop signal, sent to a real process.
import { deepEqual, equal } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { signalAndWait, stopSignalOf } from '../../../../node/kubelet/docker/stop-signal.ts'
import { stopSignalAnnotation } from '../../../../node/objects/docker/annotations.ts'
import { systemClock } from '../../../../node/platform/clock.ts'

function signalOf(text: string, container = 'main'): number | undefined {
  const metadata = { annotations: { [stopSignalAnnotation]: text } }
  return stopSignalOf({ metadata, spec: { containers: [{ name: 'main' }] } }, container)
}

describe('kubelet / docker / stop signal', () => {
  it('reads signals as Docker spells them, for the main containers', () => {
    deepEqual(
      ['SIGINT', 'winch', '9', 'SIGRTMIN+3', 'RTMAX-1'].map((text) => signalOf(text)),
      [2, 28, 9, 37, 63],
    )
    for (const text of ['', '0', '-9', '65', 'SIG', 'RTMAX+1']) equal(signalOf(text), undefined, text)
    equal(signalOf('SIGINT', 'init'), undefined)
  })

  it('waits until the time is over or the container has ended, and sends nothing after that', async () => {
    const child = spawn('sleep', ['60'])
    const runtime = {
      containerPid: async () => child.pid,
      containerStatus: async () => ({ state: child.signalCode === null ? 'running' : 'exited' }),
    }
    const send = (signal: number, hasTime: boolean) =>
      signalAndWait({ clock: systemClock(), runtime }, 'id', signal, () => hasTime)
    const [ignored, fatal] = [28, 10]
    deepEqual([await send(ignored, false), child.signalCode], [true, null])
    deepEqual([await send(fatal, true), child.signalCode], [true, 'SIGUSR1'])
    equal(await send(fatal, true), false)
  })
})
