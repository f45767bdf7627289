// Removes credentials and control characters from text that leaves the cluster. Pure.
import { maxLineLength } from './limits.ts'

/** One line of bounded length, without control characters, and without the credentials and queries of URLs. */
export function safeLine(text: string): string {
  const line = text
    .replaceAll(/:\/\/\S*/g, (url) => url.replace(/^:\/\/.*@/, '://').replace(/\?.*/, ''))
    .replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ')
  return (line.length > maxLineLength ? `${line.slice(0, maxLineLength - 3)}...` : line).toWellFormed()
}
