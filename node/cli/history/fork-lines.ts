// The lines that show how the sides of a fork differ, and what keeping one of them gives up.
import { type ForkSide, type ForkView, type NamedItems, recordKinds } from '../../base/findings/history.ts'
import { someOf } from '../../base/many.ts'
import { plainLine } from '../pod-words.ts'

const titleOf = ({ nodes }: ForkSide): string => someOf(nodes)

function namesOf({ count, names }: NamedItems): string {
  if (names.length === 0) return String(count)
  return count > names.length ? `${names.join(', ')} and ${count - names.length} more` : names.join(', ')
}

const itemLines = (items: readonly NamedItems[]): readonly string[] =>
  items.map((one) => plainLine(`  ${one.kind}: ${namesOf(one)}`))

function sideLines(side: ForkSide): readonly string[] {
  const { newest, only } = side
  if (newest === undefined) return [`${titleOf(side)}: no full peer responds, so this side was not compared.`]
  const heading = `${titleOf(side)} (last write at ${newest.written})`
  if (only === undefined) return [`${heading}: not compared.`]
  if (only.length === 0) return [`${heading}: no object exists only there.`]
  return [`Only on ${heading}:`, ...itemLines(only)]
}

/** What differs. Objects that a controller owns, such as the Pods of a Deployment, are not compared. */
export const differenceLines = ({ sides, changed }: ForkView): readonly string[] => [
  ...sides.flatMap(sideLines),
  ...(changed.length === 0 ? [] : ['On all sides, but different:', ...itemLines(changed)]),
]

/** The command that keeps each side. */
export const choiceLines = ({ sides }: ForkView): readonly string[] =>
  sides.map((side) => `To keep ${titleOf(side)}: shoal recover --keep ${side.newest?.node ?? side.nodes[0]}`)

/** What is left to do once `kept` is the only side. */
export function followUpLines({ sides }: ForkView, kept: ForkSide): readonly string[] {
  const others = sides.filter((side) => side !== kept)
  const found = (some: readonly ForkSide[], kind: string): readonly string[] =>
    some.flatMap(({ only = [] }) => only.filter((one) => one.kind === kind)).map(namesOf)
  const revoke = 'with `shoal user revoke ID`'
  const unknown = others.filter(({ only }) => only === undefined).map(titleOf)
  return [
    ...unknown.map((side) => `What ${side} has is not known. Repeat any revocation that was made there.`),
    ...found(others, recordKinds.revocations).map(
      (ids) => `These revoked credentials become valid again: ${ids}. Revoke them ${revoke}.`,
    ),
    ...found([kept], recordKinds.kubeconfigs).map(
      (ids) => `These kubeconfigs stay valid: ${ids}. If you revoked one on the other side, repeat that ${revoke}.`,
    ),
    ...found([kept], recordKinds.invitations).map(
      (ids) => `These invitations stay valid: ${ids}. If you deleted one on the other side, delete it again.`,
    ),
    ...found(others, recordKinds.removals).map(
      (nodes) => `The removal of these nodes is undone: ${nodes}. Repeat it with \`shoal peer remove NAME\`.`,
    ),
    ...found(others, 'nodes').map(
      (nodes) => `These nodes are not members of the kept side, and must join again: ${nodes}.`,
    ),
    ...found(others, 'persistentvolumes').map(
      (volumes) => `The data of these volumes stays in the folder \`volumes\` of their node: ${volumes}.`,
    ),
    ...found(others, recordKinds.copyKeys).map(
      (keys) =>
        'The copies that only the other side has made of these volumes lose their key, and are deleted after three ' +
        `days: ${keys}. If you need their data, keep that side. Or first save each key with \`kubectl --server ` +
        'https://ADDRESS:6443 -n kube-system get secret NAME -o yaml`, and the folder `copies` of a node that has ' +
        'them: restic can read it.',
    ),
    ...found(others, recordKinds.sparedCopies).map(
      (copies) =>
        `These copies have data that a volume lost in a rollback: ${copies}. Note their names, since \`shoal why\` ` +
        'may name only a newer one. If they keep their key, `shoal volume copies` lists them after the next copy.',
    ),
  ].map(plainLine)
}
