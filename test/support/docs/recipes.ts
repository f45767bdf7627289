// The recipes of CONTRIBUTING.md as steps that a test can check and follow.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../tidy/sources.ts'

const page = readFileSync(join(root, 'CONTRIBUTING.md'), 'utf8')

/** A block of code in the recipes, and the file that it is for: the first one that the text before it names. */
export interface RecipeStep {
  readonly file: string
  /** What the file has before the step; undefined for a new file. */
  readonly before: string | undefined
  readonly after: string
}

/** The steps of all recipes, in their order. */
export function recipeSteps(): readonly RecipeStep[] {
  return [...page.matchAll(/^( *)```(diff|ts)\n(.*?)^\1```$/gms)].map((block) => {
    const [, indent = '', language, body = ''] = block
    const lines = body
      .split('\n')
      .slice(0, -1)
      .map((line) => line.slice(indent.length))
    const above = page.slice(0, block.index)
    if (language === 'ts')
      return {
        file: [...above.matchAll(/new file ([\w./-]+\.ts)/g)].at(-1)?.[1] ?? '',
        before: undefined,
        after: `${lines.join('\n')}\n`,
      }
    const without = (sign: string): string =>
      lines
        .filter((line) => !line.startsWith(sign))
        .map((line) => line.slice(1))
        .join('\n')
    const files = above.split('\n\n').map((paragraph) => /`([\w./-]+\/[\w.-]+\.ts)`/.exec(paragraph)?.[1])
    return { file: files.findLast((file) => file !== undefined) ?? '', before: without('+'), after: without('-') }
  })
}

/** The tests that the recipes name. */
export const recipeTests = (): readonly string[] =>
  [...page.matchAll(/^Run `npx mocha ([^`]+)`/gm)].flatMap(([, files = '']) => files.split(' '))
