// Who must confirm a deployment that comes from another folder than the last one.
import { equal } from 'node:assert/strict'
import { originConcern } from '../../../../node/cli/deploying/concerns.ts'
import { type Files, projectOf } from '../../../support/projects/folders.ts'

describe('cli / deploying / origins', () => {
  const file = 'services: { web: { image: one } }'
  const asks = (files: Files, folder: string) =>
    originConcern(projectOf(files), { folder: 'one:/releases/1/shop' }, { folder }, {})[0]?.asks

  it('lets a script continue from the same path on another machine', () => {
    equal(asks(file, 'two:/releases/1/shop'), 'people')
  })

  it('lets a script continue from another path only if the name is written down', () => {
    const folder = 'one:/releases/2/shop'
    equal(asks(file, folder), 'everybody')
    equal(asks(`name: shop\n${file}`, folder), 'people')
    equal(asks({ 'compose.yaml': file, '.env': 'COMPOSE_PROJECT_NAME=shop' }, folder), 'people')
  })
})
