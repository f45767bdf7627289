// Reads files that are not synced when they are written. A power cut may leave such a file empty, truncated or filled
// with zeros. Use this only for content that can be rebuilt.

/** The value of a JSON text, or undefined if the text is damaged. The caller knows what type it has stored. */
export function parseIfIntact<T>(text: string): T | undefined {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
