// Tries every TCP and UDP port of a test's node. Prints the TCP ports that accept, and the UDP ports that do not refuse.
// Arguments: the source address and the node's address. It calls libc, since Node's sockets cost more.
import { equal, ok } from 'node:assert/strict'
import { constants } from 'node:os'
import koffi from 'koffi'

const libc = koffi.load('libc.so.6')
const socket = libc.func('int socket(int, int, int)')
const setsockopt = libc.func('int setsockopt(int, int, int, void *, int)')
const bind = libc.func('int bind(int, void *, int)')
const connect = libc.func('int connect(int, void *, int)')
const write = libc.func('long write(int, void *, long)')
const read = libc.func('long read(int, void *, long)')
const close = libc.func('int close(int)')
const parseAddress = libc.func('int inet_pton(int, const char *, void *)')

const [source = '', host = ''] = process.argv.slice(2)
const { family, addressOffset } = host.includes(':')
  ? { family: 10, addressOffset: 8 }
  : { family: 2, addressOffset: 4 }
const socketTypes = { tcp: 1, udp: 2 }
const socketLevel = 1
/** SO_SNDTIMEO, which limits `connect`, and SO_RCVTIMEO. */
const timeoutOptions = { tcp: 21, udp: 20 }
const twoSeconds = new BigInt64Array([2n, 0n])
const byte = Buffer.alloc(1)

function socketAddress(address: string): Buffer {
  const bytes = Buffer.alloc(28)
  bytes.writeUInt16LE(family)
  equal(parseAddress(family, address, bytes.subarray(addressOffset)), 1)
  return bytes
}

const from = socketAddress(source)
const to = socketAddress(host)

function isRefused(fd: number): boolean {
  equal(write(fd, byte, 1), 1)
  return read(fd, byte, 1) < 0 && koffi.errno() === constants.errno.ECONNREFUSED
}

for (const protocol of ['tcp', 'udp'] as const) {
  for (let port = 1; port <= 65_535; port++) {
    const fd: number = socket(family, socketTypes[protocol], 0)
    ok(fd >= 0)
    equal(setsockopt(fd, socketLevel, timeoutOptions[protocol], twoSeconds, twoSeconds.byteLength), 0)
    equal(bind(fd, from, from.length), 0)
    to.writeUInt16BE(port, 2)
    const isOpen = connect(fd, to, to.length) === 0 && (protocol === 'tcp' || !isRefused(fd))
    if (isOpen) process.stdout.write(`${port}/${protocol}\n`)
    close(fd)
  }
}
