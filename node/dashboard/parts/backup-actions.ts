// What an administrator can do with the backup policy on a page: back up now, and get the command that restores a
// chosen backup. The page restores nothing itself, since that takes the passphrase.
import { h, type JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { PolicyView, StoredBackup } from '../../backup/model/policy.ts'
import { clusterNow, read, send } from '../api.ts'
import { duration } from '../health.ts'
import { attempt, notify } from './asking.ts'
import { empty } from './pieces.ts'
import { usePolled } from './polled.ts'

const routes = '/shoal/control/backup'
/** Seldom, since the audit log records each of these requests. */
const askEveryMs = 300_000
/** While a requested backup runs. */
const followEveryMs = 2_000
/** A bucket may charge for each listing, and a new backup refreshes it anyway. */
const listEveryMs = 3_600_000

interface PolicyAnswer {
  readonly policy?: PolicyView | undefined
}

const quoted = (word: string): string => (/^[\w./:@=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`)

/** Each command with what it does. */
function commandsFor(address: string, namespace: string, hasVolumes: boolean): readonly (readonly [string, string])[] {
  const restore = `shoal restore ${quoted(address)}`
  if (namespace === '') return [['Restore what is missing or changed, here or in a new cluster:', restore]]
  const own = `${restore} --namespace ${namespace}`
  if (!hasVolumes) return [['Restore its objects. These backups have no data:', own]]
  return [
    ['Look at it in a clone beside production:', `${own} --as ${namespace.slice(0, 58)}-test`],
    ['Set production back to it, with its data:', `${own} --replace-data`],
  ]
}

const titleOf = ({ madeMs }: StoredBackup): string =>
  `${new Date(madeMs).toLocaleString()} (${duration(clusterNow() - madeMs)} ago)`

function Commands({ policy, namespace }: { readonly policy: PolicyView; readonly namespace: string }): JSX.Element {
  const listPath = `${routes}/list?newest=${encodeURIComponent(policy.status?.name ?? '')}`
  const { view, trouble } = usePolled<{ readonly backups: readonly StoredBackup[] }>(listPath, listEveryMs)
  const [wanted, choose] = useState('')
  if (trouble !== '') return empty(`The backups cannot be listed: ${trouble}`)
  const chosen = view?.backups.find(({ address }) => address === wanted) ?? view?.backups[0]
  if (view === undefined || chosen === undefined)
    return empty(view === undefined ? 'Listing backups …' : 'There is no backup yet.')
  const onChange = ({ target }: Event): void => {
    if (target instanceof HTMLSelectElement) choose(target.value)
  }
  const options = view.backups.map((one) => h('option', { key: one.address, value: one.address }, titleOf(one)))
  const commands = commandsFor(chosen.address, namespace, policy.fields['volumes'] === 'true')
  const where = chosen.address.startsWith('s3:') ? "with the bucket's credentials" : 'on a node'
  return h(
    'div',
    { class: 'restore' },
    h('select', { 'aria-label': 'Backup', value: chosen.address, onChange }, options),
    commands.map(([what, command]) => h('p', { key: what }, what, h('code', null, command))),
    h('p', { class: 'quiet' }, `Run it ${where}. Add --dry-run to see what it would do.`),
  )
}

function outcomeOf({ status }: PolicyView): readonly [text: string, isBad: boolean] {
  if (status?.failed !== undefined) return [`The backup failed: ${status.reason}`, true]
  return [`${status?.name ?? 'The backup'} is saved`, false]
}

/** Nothing without a policy, and for users who may not see it. `onSaved` is called after a requested backup. */
export function BackupActions(props: { readonly namespace: string; readonly onSaved: () => void }): JSX.Element | null {
  const [isAwaited, setAwaited] = useState(false)
  const [isOpen, setOpen] = useState(false)
  const { view, refresh } = usePolled<PolicyAnswer>(`${routes}/policy`, askEveryMs)
  const isRunning = isAwaited || view?.policy?.isRequested === true
  const [stalled, setStalled] = useState<string | undefined>()
  useEffect(() => {
    if (!isRunning) return undefined
    const look = async (): Promise<void> => {
      const { policy } = await read<PolicyAnswer>(`${routes}/policy`)
      setStalled(policy?.stalled)
      if (policy?.isRequested === true) return
      setAwaited(false)
      if (policy !== undefined) notify(...outcomeOf(policy))
      refresh()
      props.onSaved()
    }
    // A look that fails is followed by the next one, and the page says by itself when the node is silent.
    const timer = setInterval(() => void look().catch(() => undefined), followEveryMs)
    return () => clearInterval(timer)
  }, [isRunning])
  const policy = view?.policy
  if (policy === undefined) return null
  const backUp = async (): Promise<string> => {
    await send('POST', `${routes}/now`)
    setAwaited(true)
    return `Backing up to ${policy.fields['to']}`
  }
  const buttons = [
    h('button', { disabled: isRunning, onClick: () => attempt(backUp) }, isRunning ? 'Backing up …' : 'Back up now'),
    h('button', { 'aria-expanded': isOpen, onClick: () => setOpen(!isOpen) }, 'Restore …'),
  ]
  return h(
    'div',
    { class: 'backup-actions' },
    h('p', null, ...buttons),
    stalled !== undefined && h('p', { class: 'trouble' }, stalled),
    isOpen && h(Commands, { policy, namespace: props.namespace }),
  )
}
