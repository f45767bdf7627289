// The colours that programs put into their logs for terminals, as runs of text with the names of styles. Every colour
// becomes one of a few that can be read on the page, light or dark; backgrounds and all other control sequences are
// left out. Pure. Source: ECMA-48, SGR.

/** Text in one style. */
export interface Run {
  readonly text: string
  /** Classes of the style sheet, with spaces between; empty for plain text. */
  readonly style: string
}

interface Pen {
  readonly colour: string
  readonly manners: readonly string[]
}

const plain: Pen = { colour: '', manners: [] }
/** By the bits of red, green and blue. Black and white would vanish in one of the themes. */
const colours = ['', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', '']
const manners = new Map([
  [1, 'bold'],
  [2, 'faint'],
  [3, 'italic'],
  [4, 'underlined'],
])
const ends = new Map([
  [22, ['bold', 'faint']],
  [23, ['italic']],
  [24, ['underlined']],
])

const [escape, bell] = [String.fromCharCode(27), String.fromCharCode(7)]
/**
 * A control sequence with its parameters and its last letter; a command such as a link or a title; any other escape.
 */
const sequence = new RegExp(
  `${escape}(?:\\[([0-?]*)[ -/]*([@-~])|\\][^${bell}${escape}]*(?:${bell}|${escape}\\\\)?|[ -/]*[0-~]?)`,
  'g',
)

function nearest([red = 0, green = 0, blue = 0]: readonly number[]): string {
  const most = Math.max(red, green, blue)
  const isStrong = (part: number): number => Number(part >= most * 0.6)
  return colours[isStrong(red) + 2 * isStrong(green) + 4 * isStrong(blue)] ?? ''
}

/** Of the 256 colours the first 16 have names, then comes a cube, then greys. */
function numbered(number: number): string {
  if (number < 16) return colours[number % 8] ?? ''
  const inCube = number - 16
  return inCube >= 216 ? '' : nearest([Math.floor(inCube / 36), Math.floor(inCube / 6) % 6, inCube % 6])
}

function changed(before: Pen, parameters: string): Pen {
  // With colons, a direct colour has an empty place for its colour space.
  const codes = parameters.replace('::', ':').split(/[;:]/).map(Number)
  let pen = before
  for (let code = codes.shift(); code !== undefined; code = codes.shift()) {
    const [manner, ended] = [manners.get(code), ends.get(code)]
    if (code === 0) pen = plain
    else if (manner !== undefined) pen = { ...pen, manners: [...new Set([...pen.manners, manner])] }
    else if (ended !== undefined) pen = { ...pen, manners: pen.manners.filter((one) => !ended.includes(one)) }
    else if (code === 38 || code === 48 || code === 58) {
      const colour = codes.shift() === 5 ? numbered(codes.shift() ?? 0) : nearest(codes.splice(0, 3))
      if (code === 38) pen = { ...pen, colour }
    } else if (code === 90) pen = { ...pen, colour: 'faint' }
    else if ((code >= 30 && code <= 39) || (code > 90 && code <= 97)) pen = { ...pen, colour: colours[code % 10] ?? '' }
  }
  return pen
}

/** The runs of a text, which begins plain. */
export function runsIn(text: string): readonly Run[] {
  const runs: Run[] = []
  let pen = plain
  let at = 0
  const take = (end: number): void => {
    if (end > at) runs.push({ text: text.slice(at, end), style: [pen.colour, ...pen.manners].join(' ').trim() })
  }
  for (const found of text.matchAll(sequence)) {
    const [whole, parameters = '', letter] = found
    take(found.index)
    at = found.index + whole.length
    if (letter === 'm') pen = changed(pen, parameters)
  }
  take(text.length)
  return runs
}
