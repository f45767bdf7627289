// A site for browsers: `gallery?count=N&bytes=N` is a page of pictures, and any other path answers with the length of
// the request's body.
import type { RequestListener } from 'node:http'
import type { Page } from 'playwright-core'

/** A GIF of one pixel. Browsers ignore what follows it. */
const pixel = Buffer.from('47494638396101000100800000000000ffffff2c00000000010001000002024401003b', 'hex')

/** Serves the site under any prefix. */
export const gallery: RequestListener = (request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost')
  const bytes = Number(searchParams.get('bytes'))
  if (pathname.endsWith('/gallery')) {
    const length = Number(searchParams.get('count'))
    const pictures = Array.from({ length }, (_, index) => `<img src="${index}.gif?bytes=${bytes}">`)
    response.setHeader('content-type', 'text/html').end(`<!doctype html>${pictures.join('')}`)
  } else if (pathname.endsWith('.gif')) {
    response.setHeader('content-type', 'image/gif').end(Buffer.concat([pixel], bytes))
  } else {
    let received = 0
    request.on('data', (chunk: Buffer) => (received += chunk.length)).on('end', () => response.end(String(received)))
  }
}

/** What the browser says of a page that it has loaded. */
export interface PageLoad {
  readonly protocol: string
  readonly pictures: number
  /** From the start of the connection to the load event. */
  readonly ms: number
}

/** Loads a gallery. */
export async function loadGallery(page: Page, url: string): Promise<PageLoad> {
  await page.goto(url, { timeout: 180_000 })
  return page.evaluate<PageLoad>(`performance.getEntriesByType('navigation').map((entry) => ({
    protocol: entry.nextHopProtocol,
    pictures: [...document.images].filter((image) => image.naturalWidth > 0).length,
    ms: entry.loadEventStart - entry.connectStart,
  }))[0]`)
}
