// Properties of the reader of Docker's config.v2.json, whose format Docker does not promise to keep.
import { deepEqual, equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { containerIn } from '../../node/kubelet/docker/survey.ts'
import { awkwardText } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

describe('parsers / docker containers', () => {
  itHolds({
    'reads back a bind mount': forAll(fc.tuple(awkwardText, fc.boolean()), ([name, isWritable]) => {
      const path = `/${name}`
      const { mounts } = containerIn({ MountPoints: { [path]: { Source: path, RW: isWritable, Name: '' } } }, '/docker')
      deepEqual(mounts, [{ target: path, source: path, volume: undefined, isWritable }])
    }),
    'takes any value in any field': forAll(fc.json(), (text) => {
      const value = JSON.parse(text)
      const mount = { Name: value, Source: value, RW: value }
      const config = {
        Name: value,
        Config: value,
        State: { Running: value },
        MountPoints: { '/a': mount, '/b': value },
      }
      const { isRunning, mounts } = containerIn(config, '/docker')
      equal(isRunning, value === true)
      ok(mounts.every(({ source }) => source.startsWith('/')))
    }),
  })
})
