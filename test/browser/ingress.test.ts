// Chromium as a visitor of the Ingress proxy, 80 ms away on a line of 20 Mbit/s that loses packets.
import { deepEqual, equal } from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { startUntilReady } from '../../node/cli/machines/commands.ts'
import { required } from '../../protocol/base/assert.ts'
import { skipBecause } from '../runner/skip.ts'
import { loadGallery } from '../support/ingress/gallery.ts'
import { DistantVisitor } from '../support/network/distant-visitor.ts'

const distance = { roundTripMs: 80, lossPercent: 0.1, megabitsPerSecond: 20 }

describe('browser / ingress', function () {
  this.timeout(240_000)
  const cleanups: (() => unknown)[] = []
  let page: Page

  before(async function () {
    if (process.getuid?.() !== 0 || !existsSync('/dev/net/tun')) skipBecause(this, 'it needs root and /dev/net/tun')
    const folder = mkdtempSync(join(tmpdir(), 'shoal-visitor-'))
    cleanups.push(() => rmSync(folder, { recursive: true }))
    const program = [process.execPath, join(import.meta.dirname, '../support/ingress/gallery-main.ts')]
    const isolated = ['--net', 'sh', '-ec', 'ip link set lo up; exec "$@"', 'sh']
    const site = await startUntilReady('start the site', 'unshare', [...isolated, ...program])
    cleanups.push(() => site.kill())
    const visitor = await DistantVisitor.of(required(site.pid, 'the site'), distance)
    cleanups.push(() => visitor.stop())
    const browser = await visitor.startBrowser(folder)
    cleanups.push(() => browser.close())
    page = await browser.newPage()
    await loadGallery(page, 'https://localhost/gallery')
  })
  after(async () => {
    for (const cleanup of cleanups.toReversed()) await cleanup()
  })

  it('loads all of 300 pictures', async () => {
    const failures: unknown[] = []
    page.on('requestfailed', (request) => failures.push(request.failure()))
    page.on('response', (response) => response.ok() || failures.push(response.status()))
    const { protocol, pictures } = await loadGallery(page, 'https://localhost/gallery?count=300&bytes=120000')
    deepEqual([protocol, pictures, failures], ['h2', 300, []])
  })

  it('uploads a large file, and 20 others that begin meanwhile', async () => {
    const sizes = [6_000_000, ...Array.from({ length: 20 }, () => 400_000)]
    const received = await page.evaluate(`Promise.all(${JSON.stringify(sizes)}.map(async (size, index) => {
      if (index > 0) await new Promise((resolve) => setTimeout(resolve, 1000))
      return (await fetch('/upload', { method: 'POST', body: new Blob([new Uint8Array(size)]) })).json()
    }))`)
    deepEqual(received, sizes)
  })

  it('sends 150 cookies', async () => {
    const cookieOf = (_: unknown, index: number) => ({ name: `c${index}`, value: 'x', url: 'https://localhost' })
    await page.context().addCookies(Array.from({ length: 150 }, cookieOf))
    equal((await loadGallery(page, 'https://localhost/gallery?count=3&bytes=100')).pictures, 3)
  })
})
