// Programs run to their end: what they say, how they end, and what happens to those that do not start or do not end.
import { deepEqual, equal, match } from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keepShells, runCommand } from '../../../node/platform/processes.ts'
import { eventually } from '../../support/eventually.ts'

describe('platform / processes', () => {
  it('answers status and both outputs', async () => {
    deepEqual(await runCommand('sh', ['-c', 'echo out; echo err >&2; exit 3']), { status: 3, stdout: 'out\n', stderr: 'err\n' })
  })

  it('gives input, environment and folder', async () => {
    const { stdout } = await runCommand('sh', ['-c', 'cat; echo $WORD; pwd'], { input: 'given ', env: { PATH: '/usr/bin:/bin', WORD: 'shoal' }, cwd: tmpdir() })
    equal(stdout, `given shoal\n${realpathSync(tmpdir())}\n`)
  })

  it('takes arguments as they are, never as a shell line', async () => {
    equal((await runCommand('printf', ['%s|', 'a b', '$HOME; ls'])).stdout, 'a b|$HOME; ls|')
  })

  it('starts a program ahead of its input, and gives it none if that fails', async () => {
    const input = Promise.withResolvers<Uint8Array>()
    const heard: Buffer[] = []
    const onOutput = (chunk: Buffer): void => {
      heard.push(chunk)
      input.resolve(Buffer.from('late'))
    }
    await runCommand('sh', ['-c', 'echo started; cat'], { input: input.promise, onOutput })
    equal(heard.join(''), 'started\nlate')
    const failed = await runCommand('cat', [], { input: Promise.reject(new Error('no input')) })
    deepEqual(failed, { status: 0, stdout: '', stderr: '' })
  })

  it('does not fail when the program reads nothing of a large input', async () => {
    equal((await runCommand('true', [], { input: 'x'.repeat(1 << 20) })).status, 0)
  })

  it('answers 127 when it cannot be started, 128 and the signal when it was killed or took too long', async () => {
    const none = await runCommand('/no/such/program', [])
    equal(none.status, 127)
    match(none.stderr, /ENOENT/)
    const long = await runCommand('true', ['x'.repeat(3_000_000)])
    equal(long.status, 127)
    match(long.stderr, /E2BIG/)
    equal((await runCommand('sh', ['-c', 'kill -KILL $$'])).status, 137)
    equal((await runCommand('sleep', ['60'], { timeoutMs: 20 })).status, 137)
  })

  it('does not wait for what cannot be killed', async () => {
    // As a program that hangs in the kernel, one in a session of its own keeps the pipe open.
    const folder = mkdtempSync(join(tmpdir(), 'shoal-unkillable-'))
    const words = (mark: string) => ['-c', `echo begun; setsid sh -c ': > "$0"; sleep 10; : > "$0.ended"' "$0" & sleep 60`, join(folder, mark)]
    const release = keepShells()
    const end = new AbortController()
    const running = [runCommand('sh', words('by-shell'), { signal: end.signal }), runCommand('sh', words('by-node'), { signal: end.signal, cwd: '/' })]
    await eventually('both have left their session', () => readdirSync(folder).length === 2)
    end.abort()
    const results = await Promise.all(running)
    const marks = readdirSync(folder).sort()
    release()
    rmSync(folder, { recursive: true })
    deepEqual(results.map(({ status, stdout }) => [status, stdout]), [[137, 'begun\n'], [137, 'begun\n']])
    deepEqual(marks, ['by-node', 'by-shell'], 'neither has ended')
  })

  it('ends a program with all that it started when it is called off, before it begins as well', async () => {
    const run = (signal: AbortSignal, options = {}) => runCommand('sh', ['-c', 'sleep 60 & echo $!; wait'], { signal, ...options })
    const release = keepShells()
    const later = new AbortController()
    const running = [run(later.signal), run(later.signal, { cwd: '/' })]
    setTimeout(() => later.abort(), 300)
    const results = await Promise.all([...running, run(AbortSignal.abort()), run(AbortSignal.abort(), { cwd: '/' })])
    release()
    deepEqual(results.map(({ status }) => status), [137, 137, 137, 137])
    for (const { stdout } of results) if (stdout !== '') await eventually('its end', () => !existsSync(`/proc/${stdout.trim()}`) || readFileSync(`/proc/${stdout.trim()}/stat`, 'utf8').includes(' Z '))
  })

  it('answers 127 also when there is no file left to open, and works again later', async () => {
    const script = `
      import { closeSync, openSync } from 'node:fs'
      import { keepShells, runCommand } from ${JSON.stringify(join(import.meta.dirname, '../../../node/platform/processes.ts'))}
      const say = () => runCommand('echo', ['here'])
      const files = []
      const fill = () => { try { for (;;) files.push(openSync('/dev/null')) } catch {} }
      fill()
      const results = [await say()]
      for (const file of files.splice(0)) closeSync(file)
      const release = keepShells()
      fill()
      results.push(...await Promise.all([say(), say(), say()]))
      for (const file of files) closeSync(file)
      results.push(await say())
      release()
      console.log(JSON.stringify(results.map(({ status, stdout, stderr }) => status + stdout.trim() + stderr)))`
    const { stdout, stderr } = await runCommand('sh', ['-c', 'ulimit -n 64; exec "$0" --input-type=module -e "$1"', process.execPath, script])
    equal(stderr, '')
    deepEqual(JSON.parse(stdout), ['127spawn echo EMFILE', '0here', '0here', '127spawn sh EMFILE', '0here'])
  })
})
