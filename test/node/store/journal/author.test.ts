// The note of who makes a write: each author is read and written as it is, whoever came before.
import { deepEqual } from 'node:assert/strict'
import { decodeAuthor, encodeAuthor } from '../../../../node/store/journal/author.ts'

describe('store / journal / author', () => {
  it('tells apart authors that follow each other and differ in one field', () => {
    const ann = { user: 'ann', agent: 'kubectl', command: 'kubectl apply', session: 'one' }
    const others = [
      { ...ann, user: 'bob' },
      { ...ann, agent: 'helm' },
      { ...ann, command: 'kubectl edit' },
      { ...ann, session: 'two' },
      { user: 'ann', agent: 'kubectl' },
    ]
    const authors = others.flatMap((other) => [ann, ann, other])
    deepEqual(authors.map(encodeAuthor).map(decodeAuthor), authors)
  })

  it('reads what stands in the bytes now, though they were read before', () => {
    const bytes = Buffer.from('{"user":"ann","agent":""}')
    decodeAuthor(bytes)
    bytes.write('bob', bytes.indexOf('ann'))
    deepEqual(decodeAuthor(bytes), { user: 'bob', agent: '' })
  })
})
