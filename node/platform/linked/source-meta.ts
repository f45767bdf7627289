// The `import.meta` of a source in the linked program: it still finds the files beside the source.
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Linked files lie three folders below the project's top. */
const project = new URL('../../../', import.meta.url).href

/**
 * For the source at `path`, from the project's top. `resolve` takes relative paths, and leads to the linked file for
 * the sources in `threads`.
 */
export function sourceMeta(
  path: string,
  threads: { readonly [source: string]: string },
): Pick<ImportMeta, 'url' | 'filename' | 'dirname' | 'resolve'> {
  const url = new URL(path, project).href
  const filename = fileURLToPath(url)
  const resolve = (specifier: string): string => {
    const source = new URL(specifier, url).href
    const linked = threads[source.slice(project.length)]
    return linked === undefined ? source : new URL(linked, import.meta.url).href
  }
  return { url, filename, dirname: dirname(filename), resolve }
}
