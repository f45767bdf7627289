// The annotation in which the API server records since when an Ingress has each of its hosts. Pure.

/**
 * On an Ingress: its hosts that came later than itself, `HOST=TIME` with commas between. The API writes it, and nobody
 * else can.
 */
export const laterHostsAnnotation = 'shoal.dev/hosts-since'

/** What the annotation says: the time of each host that came later. */
export const readLaterHosts = (text: string | undefined): ReadonlyMap<string, string> =>
  new Map(
    (text ?? '')
      .split(',')
      .flatMap((part) =>
        part.includes('=') ? [[part.slice(0, part.indexOf('=')), part.slice(part.indexOf('=') + 1)] as const] : [],
      ),
  )
