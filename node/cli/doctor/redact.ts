// Keeps secrets out of a bug report. What may hold anything, such as the fields of a log line, is left out. Shoal's own
// sentences are kept, without whatever in them looks like a credential. Pure.
import { outputMarks } from '../../base/findings/output-marks.ts'

const removed = '[removed]'

/** In each, the first group is kept and the rest is removed. */
const credentials: readonly RegExp[] = [
  // The output of an application's copy hook, and the values that an exception quotes.
  new RegExp(`(${outputMarks.hook}.*?: )[^]*`, 'g'),
  new RegExp(`(${outputMarks.exception}[^'"]*)['"][^]*`, 'g'),
  /()-----BEGIN [^]*?(?:-----END [^-]*-----|$)/g,
  // Invitations and JSON Web Tokens.
  /()\b(?:shoal\d+\.|eyJ)[\w.-]+/g,
  // A user and a password, up to the last @: people do not always escape them.
  /(:\/\/)\S*(?=@)/g,
  /(^|\s)[^\s:/]+:(?!\/\/)\S*(?=@)/g,
  // The path and query of a URL, as of a webhook or a signed link.
  /(:\/\/[^\s/?#]*[/?#])\S+/g,
  /\b((?:Bearer|Basic) )\S+/gi,
  /((?:pass(?:word|wd|phrase)?|secret|token|key|credentials?)["']?\s*[=:]\s*)(?:"[^"]*"|'[^']*'|\S+)/gi,
  /(--[\w-]*(?:password|passphrase|secret|token|key) )\S+/g,
  // Long runs of base64 or hexadecimal digits.
  /()(?<![\w+/-])(?=[\w+/-]*[a-z])(?=[\w+/-]*[A-Z])[\w+/-]{32,}=*/g,
  /()\b(?=[a-z]*\d)[a-z\d]{20,}\b/gi,
]

/** Shorter values are switches and numbers, which also occur in harmless text. */
const secretMinChars = 6

/** The values of variables that are named like secrets, and the passwords in those that are URLs. */
export function secretsIn(variables: { readonly [name: string]: string | undefined }): readonly string[] {
  return Object.entries(variables)
    .map(([name, value = '']) =>
      /PASS|SECRET|TOKEN|KEY|INVITATION/i.test(name) ? value : (/^(?:\w+:\/\/)?[^:/]*:(.*)@/.exec(value)?.[1] ?? ''),
    )
    .filter((secret) => secret.length >= secretMinChars)
}

/** The text without the known secrets, and without anything that looks like one. */
export function redact(text: string, secrets: readonly string[]): string {
  const plain = secrets.reduce((rest, secret) => rest.replaceAll(secret, removed), text)
  return credentials.reduce((rest, pattern) => rest.replaceAll(pattern, `$1${removed}`), plain)
}

/** The time, level, zone and message of a daemon's log line, and its error code. Messages are constant texts. */
export function outlineOf(line: string): string {
  const head = /^\{"level":(\d+),"time":"([\d:.TZ-]+)"(?:,"zone":"([\w-]+)")?/.exec(line)
  const message = /"msg":("(?:[^"\\]|\\.)*")\}$/.exec(line)?.[1]
  if (head === null || message === undefined) return removed
  const [, level, time, zone] = head
  const code = /"code":"(SHOAL_[A-Z_]+|E[A-Z]+)"/.exec(line)?.[1]
  const text = message.slice(1, -1).replaceAll('\\"', '"')
  return [time, level, zone, text, code].filter((part) => part !== undefined).join(' ')
}
