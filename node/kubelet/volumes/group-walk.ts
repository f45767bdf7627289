// A program of its own, which group-ownership.ts starts: gives all that is in a folder to a group. Behind the folder
// there may be a server that goes away, and whoever touches a file there hangs until it is back. This process can be
// killed then; the daemon goes on. Names are bytes, and need not be UTF-8. A file that cannot be given is passed over,
// as by Kubernetes' kubelet, and told of in the output.
import { constants, type Stats } from 'node:fs'
import { chmod, chown, open, readdir } from 'node:fs/promises'
import { messageOf } from '../../base/errors.ts'
import { failureCode } from '../../platform/failures.ts'

const groupReadWrite = 0o060
const groupAll = 0o070
const setGroup = 0o2000
const modeBits = 0o7777
/** O_PATH of open(2): the file is only pinned. Another Pod of the volume may put a link in its place at any moment. */
const pathOnly = 0o10000000
const shownMostChars = 200

const [folder = '', groupText = '', onlyOnMismatch = '', patienceText = ''] = process.argv.slice(2)
const group = Number(groupText)
const patienceMs = Number(patienceText)

let steps = 0
let seen = -1
let passedOver = 0
let firstFailure: string | undefined

/** However much there is, one file never takes long. A thread that hangs would keep an ordinary end from ending. */
const watch = setInterval(() => {
  if (steps === seen) process.kill(process.pid, 'SIGKILL')
  seen = steps
}, patienceMs)

const wantedMode = (found: Stats): number =>
  (found.mode & modeBits) | (found.isDirectory() ? setGroup | groupAll : groupReadWrite)

/** A link has no mode of its own, and where it leads is not ours. */
const isGiven = (found: Stats): boolean =>
  found.gid === group && (found.isSymbolicLink() || (found.mode & modeBits) === wantedMode(found))

async function orPassOver(shown: string, work: Promise<void>): Promise<void> {
  try {
    await work
  } catch (error) {
    const code = failureCode(error)
    if (code === undefined) throw error
    // What is gone needs no group.
    if (code === 'ENOENT') return
    passedOver++
    firstFailure ??= `${JSON.stringify(shown)}: ${code}`
  }
  steps++
}

/** What is the group's already is not touched: a new ctime would have the next copy of the volume read it again. */
async function give(pinned: string, found: Stats): Promise<void> {
  if (isGiven(found)) return
  await chown(pinned, -1, group)
  if (!found.isSymbolicLink()) await chmod(pinned, wantedMode(found))
}

async function giveContent(pinned: string, shown: string): Promise<void> {
  for (const name of await readdir(pinned, 'buffer')) {
    const below = `${shown}/${name.toString()}`.slice(-shownMostChars)
    await orPassOver(below, giveAll(Buffer.concat([Buffer.from(`${pinned}/`), name]), below))
  }
}

/** The volume's own folder is given as text, and may be reached by a link. */
async function giveAll(path: string | Buffer, shown: string): Promise<void> {
  const isTop = typeof path === 'string'
  const handle = await open(path, pathOnly | (isTop ? constants.O_DIRECTORY : constants.O_NOFOLLOW))
  try {
    const [pinned, found] = [`/proc/self/fd/${handle.fd}`, await handle.stat()]
    if (isTop && onlyOnMismatch === 'true' && isGiven(found)) return
    if (found.isDirectory()) await orPassOver(shown, giveContent(pinned, shown))
    // Last, since the top says that all is done.
    await orPassOver(shown, give(pinned, found))
  } finally {
    await handle.close()
  }
}

try {
  await giveAll(folder, '.')
  if (passedOver > 0)
    process.stdout.write(passedOver === 1 ? `${firstFailure}` : `${firstFailure}, and ${passedOver - 1} more`)
} catch (error) {
  process.stderr.write(messageOf(error))
  process.exitCode = 1
}
clearInterval(watch)
