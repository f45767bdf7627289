// Two machines behind each kind of router, so that every pair of kinds occurs, also a kind with itself.
import { everyPair } from './nat-pairs.ts'

describe('e2e / every pair of NATs', function () {
  this.timeout(400_000)
  everyPair([
    'public',
    'public',
    'cone',
    'cone',
    'restricted',
    'restricted',
    'careless',
    'symmetric',
    'symmetric',
    'no-udp',
    'no-udp',
  ])
})
