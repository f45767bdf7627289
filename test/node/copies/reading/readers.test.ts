// Which machines are asked to read a copy on trial, and what their answers mean.
import { deepEqual } from 'node:assert/strict'
import { Readers } from '../../../../node/copies/reading/readers.ts'

async function outcomes(answers: { readonly [machine: string]: string | Error | undefined }): Promise<string[]> {
  const readers = new Readers({
    self: 'a',
    holders: {
      fullPeersAlive: () => ['a', ...Object.keys(answers)],
      askToRead: async (machine) => {
        const answer = answers[machine]
        if (answer instanceof Error) throw answer
        return answer
      },
    },
    repositories: { open: () => Promise.reject(new Error('no key')), keepCaches: () => Promise.resolve() },
  })
  const all = await readers.ask({ holder: 'c', repository: 'r', id: 'i' }, new AbortController().signal)
  return all.map(({ by, kind }) => `${by} ${kind}`)
}

describe('copies / reading / readers', () => {
  it('asks the holder first, and others until one has read the copy', async () => {
    deepEqual(await outcomes({ b: '', c: '' }), ['c read'])
    deepEqual(await outcomes({ b: '', c: 'no restic' }), ['b read'])
    deepEqual(await outcomes({ b: new Error('gone'), c: 'no restic' }), ['c failed', 'b unreached'])
  })

  it('tries itself if it is alone, or the other daemons are too old', async () => {
    deepEqual(await outcomes({}), ['a failed'])
    deepEqual(await outcomes({ c: undefined }), ['a failed'])
  })
})
