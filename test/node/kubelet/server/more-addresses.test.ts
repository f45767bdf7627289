// A server that listens on loopback and on an address that the machine gets only later.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const script = `
import { createServer } from 'node:http'
import { alsoListen } from '${sources}/kubelet/server/more-addresses.ts'
const server = createServer((request, response) => response.end('served')).listen(10250, '127.0.0.1')
const earlier = [undefined, '10.244.1.1', '10.244.1.1', '10.248.0.1', '10.248.0.1', '10.248.0.1']
const host = () => (earlier.length > 0 ? earlier.shift() : '10.248.0.1')
const stop = alsoListen({ clock: fastClock, logger }, server, { host, port: 10250 })
await until(() => earlier.length === 0)
sh('ip addr add 10.248.0.1/32 dev lo')
const isListening = () => sh('ss -ltn').includes('10.248.0.1')
await until(isListening)
const get = (host) => fetch('http://' + host + ':10250').then((response) => response.text(), ({ cause }) => cause.code)
const answers = [await get('10.248.0.1'), await get('10.244.1.1')]
stop()
answer([...answers, isListening()])`

describe('kubelet / server / more addresses', () => {
  it('serves an address once it exists, and no longer the one before', () => {
    deepEqual(onOwnMachine(script), ['served', 'ECONNREFUSED', false])
  }).timeout(60_000)
})
