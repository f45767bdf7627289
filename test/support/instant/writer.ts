// A program that writes one rising number into the files of its working folder, one after the other, as fast as it can
// and in all the ways that are easy to miss. counters.ts reads them: of one instant they differ by one at most.
import {
  closeSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import koffi from 'koffi'
import { counterBytes, largeBytes, textOf } from './counters.ts'

const [readWrite, shared] = [3, 1]
const libc = koffi.load('libc.so.6')
const mmap = libc.func('void *mmap(void *, size_t, int, int, int, long)')
const memcpy = libc.func('void *memcpy(void *, const char *, size_t)')

function opened(name: string, bytes: number): number {
  const descriptor = openSync(name, 'w+')
  ftruncateSync(descriptor, bytes)
  return descriptor
}

const large = opened('large', largeBytes)
const backdated = opened('backdated', counterBytes)
const toMap = opened('mapped', counterBytes)
const mapped: unknown = mmap(null, counterBytes, readWrite, shared, toMap, 0)
closeSync(toMap)

for (let count = 1; ; count++) {
  const text = textOf(count)
  writeSync(large, text, 0)
  memcpy(mapped, text, counterBytes)
  writeSync(backdated, text, 0)
  utimesSync('backdated', 1, 1)
  writeFileSync('next', text)
  renameSync('next', 'replaced')
  mkdirSync(`folder-${text}`)
  rmSync(`folder-${textOf(count - 1)}`, { recursive: true, force: true })
  writeSync(large, text, largeBytes - counterBytes)
  if (count === 1) writeSync(1, 'ready\n')
}
