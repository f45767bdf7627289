// The mutants of a source, their names, and that each changes only what it says.
import { runInThisContext } from 'node:vm'
import { deepEqual } from 'node:assert/strict'
import { instrument } from './operators.ts'
import * as switches from './switches.ts'

const source = `async function remove(age: number, isUsed: boolean, log: string[]): Promise<void> {
  if (isUsed || (age + 1) < 8) return
  await log.push(log[0] || 'check')
  ;[log].filter(() => { log.push('remove') })
}`
const namesIn = (text: string): string[] =>
  instrument('f.ts', text).mutants.map(({ id }) => id.replace('f.ts remove: ', ''))

async function run(name: string, age: number, isUsed: boolean) {
  const remove = runInThisContext(`($switches) => ${instrument('f.ts', source).code}`)(switches)
  const covered = switches.activate(`f.ts remove: ${name}`)
  const log: string[] = []
  await remove(age, isUsed, log)
  return { log, covered: [...covered] }
}

describe('mutants / guards / operators', () => {
  const mutants = [
    ['isUsed || (age + 1) < 8 -> true', 9, false, []],
    ['isUsed -> false', 9, true, ['check', 'remove']],
    ['(age + 1) < 8 -> false', 1, false, ['check', 'remove']],
    ['(age + 1) < 8 -> boundary', 7, false, []],
    ["await log.push(log[0] || 'check') -> deleted", 9, false, ['remove']],
  ] as const

  it('finds conditions, operands, boundaries and awaited statements', () =>
    deepEqual(
      namesIn(source),
      mutants.map(([name]) => name),
    ))

  for (const [name, age, isUsed, log] of mutants) {
    it(`switches ${name}`, async () => {
      deepEqual((await run(name, age, isUsed)).log, log)
      deepEqual((await run('none', age, isUsed)).log, isUsed || age < 7 ? [] : ['check', 'remove'])
    })
  }

  it('counts as covered only what would have changed the run', async () => {
    deepEqual((await run('none', 1, false)).covered, ['f.ts remove: (age + 1) < 8 -> false'])
  })

  for (const [call, usual] of [
    ['list.some', true],
    ['list?.some', true],
    ['(list)\n.every', false],
  ] as const) {
    it(`swaps some and every in ${JSON.stringify(call)}`, () => {
      const { mutants: all, code } = instrument('f.ts', `(list) => ${call}((one) => one)`)
      const ask = runInThisContext(`($switches) => ${code}`)(switches)
      const answers = [all.find(({ id }) => id.endsWith('-> swapped'))?.id, undefined].map((id) => {
        switches.activate(id)
        return ask([true, false])
      })
      deepEqual(answers, [!usual, usual])
    })
  }

  it('keeps the names when the code is moved or wrapped', () => {
    const wrapped = source.replace("log.push(log[0] || 'check')", "log\n.push(\nlog[0] ||\n'check',\n)")
    deepEqual(namesIn(`const other = 1\n${wrapped}`), namesIn(source))
  })
})
