// The settings of copies: who has the last word, and what is no setting.
import { deepEqual, equal, match } from 'node:assert/strict'
import { copySettingsOf, hookIn, settingRefusal } from '../../../../node/copies/model/settings.ts'
import { makeClaim, makeClass } from '../../../support/volumes/volume-fixtures.ts'

const claimWith = (annotations: { readonly [name: string]: string }): ReturnType<typeof makeClaim> =>
  makeClaim({}, { annotations })

describe('copies / model / settings', () => {
  const copied = makeClass({ parameters: { 'shoal.dev/copies': '2' } })

  it('asks for no copy unless somebody says so, and never comes back by itself by default', () => {
    equal(copySettingsOf(makeClaim(), makeClass()), undefined)
    equal(copySettingsOf(claimWith({ 'shoal.dev/copy-every': '1m' }), undefined), undefined)
    deepEqual(copySettingsOf(makeClaim(), copied), {
      peers: 2,
      toBucket: false,
      everyMs: 300_000,
      comeBackAfterMs: undefined,
      hook: undefined,
    })
  })

  it('lets the claim overrule the annotations of its class, and those the parameters', () => {
    const annotated = {
      ...copied,
      metadata: { annotations: { 'shoal.dev/copies': '3', 'shoal.dev/come-back-after': '10m' } },
    }
    equal(copySettingsOf(makeClaim(), annotated)?.peers, 3)
    equal(copySettingsOf(claimWith({ 'shoal.dev/copies': '0' }), annotated), undefined)
    equal(copySettingsOf(claimWith({ 'shoal.dev/come-back-after': 'never' }), annotated)?.comeBackAfterMs, undefined)
    equal(
      copySettingsOf(claimWith({ 'shoal.dev/copies': 'many' }), annotated)?.peers,
      3,
      'a wrong one from before the checks turns nothing off',
    )
  })

  it('says what a wrong setting must be', () => {
    const wrong = {
      copies: ['', '6', '-1', '1.5', 'true'],
      'copy-every': ['5', '9s', '31d', '5 m', '5w'],
      'copy-to-bucket': ['yes'],
      'before-copy': ['[1]', '["a",]'],
    }
    for (const [name, texts] of Object.entries(wrong))
      for (const text of texts) match(settingRefusal(`shoal.dev/${name}`, text) ?? '', /^must be /, `${name}=${text}`)
  })

  it('takes a hook as a line for the shell, or as words, and lets a claim turn off that of its class', () => {
    deepEqual(hookIn({ 'shoal.dev/before-copy': '[ -d /data ] && sync' })?.command, [
      'sh',
      '-c',
      '[ -d /data ] && sync',
    ])
    deepEqual(
      hookIn({ 'shoal.dev/before-copy': '["psql", "-c", "CHECKPOINT"]', 'shoal.dev/before-copy-container': 'db' }),
      { command: ['psql', '-c', 'CHECKPOINT'], container: 'db' },
    )
    equal(hookIn({ 'shoal.dev/before-copy': 'sync' }, { 'shoal.dev/before-copy': '' }), undefined)
  })
})
