import { leftBehind } from '../../src/products/kv/division/state.js'
import type { KvStore } from '../../src/products/kv/store.js'
import { atOnce } from '../../src/timeSlices.js'
import { countingIn } from '../../src/products/kv/tree.js'
import { textOfKey } from '../../streams/products/kv/text.js'
import type { Details } from '../outcome.js'
import { columns } from '../view/columns.js'
import { count, counted, size } from '../view/format.js'
import { printable } from '../../streams/base/text/printable.js'
import type { Backup } from './backupFile.js'

/** Keys that a division has left behind count in their new group. */
const keysOf = (store: KvStore): number => {
  const behind = leftBehind(store)
  return store.keys.size - (behind === null ? 0 : atOnce(countingIn(store.keys, behind)))
}

const keysIn = ({ groups }: Backup): number => groups.reduce((sum, { store }) => sum + keysOf(store), 0)

/** A file has them in the order in which they lead to each other. */
const byNumber = ({ groups }: Backup): Backup['groups'] => [...groups].sort((a, b) => a.group - b.group)

export const backupText = (file: string, backup: Backup): string => {
  const { groups, bytes } = backup
  const keys = counted(keysIn(backup), 'key')
  if (groups.length === 1) return `${file} is a backup of ${keys} at revision ${count(groups[0]!.store.revision)}, in ${size(bytes)}.`
  const rows = byNumber(backup).map((one) => [
    String(one.group),
    textOfKey(one.prefix) || 'all others',
    ...(one.isMissing === true ? ['missing', '–'] : [count(keysOf(one.store)), count(one.store.revision)]),
  ])
  return `${file} is a backup of ${keys} in ${groups.length} groups, in ${size(bytes)}.\n${columns([['GROUP', 'PREFIX', 'KEYS', 'REVISION'], ...rows])}${lacking(backup)}`.trimEnd()
}

const lacking = (backup: Backup): string =>
  byNumber(backup)
    .filter(({ isMissing }) => isMissing)
    .map(
      ({ group, prefix }) =>
        `IT LACKS THE KEYS OF GROUP ${group} (${printable(textOfKey(prefix)) || 'all others'}), which did not answer.\n`,
    )
    .join('')

/** The revision is that of group 0. */
export const backupDetails = (backup: Backup): Details => {
  const groups = byNumber(backup).map(({ group, prefix, store, isMissing }) => ({
    group,
    prefix: textOfKey(prefix),
    keys: keysOf(store),
    revision: store.revision,
    ...(isMissing === true && { missing: true }),
  }))
  const { revision } = groups[0]!
  return { revision, keys: keysIn(backup), bytes: backup.bytes, ...(groups.length > 1 && { groups }) }
}
