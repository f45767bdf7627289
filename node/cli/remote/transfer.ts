// Shows a person how far an upload or a download is, by the counters of its connection.
import type { Socket } from 'node:net'
import { sizeText } from '../sizes.ts'

const reportEveryMs = 2_000
/** Less than this is a request or an answer, and not a file. */
const leastBytes = 64 * 1024

/** Prints a line every two seconds in which data has moved, until the connection closes. */
export function reportTransfer(socket: Socket, print: (line: string) => void, totalBytes?: number): void {
  let reportedBytes = 0
  let previousBytes = 0
  const report = (): void => {
    const { bytesRead, bytesWritten } = socket
    const bytes = Math.max(bytesRead, bytesWritten)
    const bytesPerSecond = Math.round(((bytes - previousBytes) * 1_000) / reportEveryMs)
    previousBytes = bytes
    if (bytes - reportedBytes < leastBytes) return
    reportedBytes = bytes
    const amount =
      totalBytes === undefined ? sizeText(bytes) : `${sizeText(Math.min(bytes, totalBytes))} of ${sizeText(totalBytes)}`
    print(`${amount} ${bytesRead > bytesWritten ? 'received' : 'sent'} (${sizeText(bytesPerSecond)}/s)`)
  }
  const timer = setInterval(report, reportEveryMs)
  socket.once('close', () => clearInterval(timer))
}
