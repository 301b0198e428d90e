import { filter, type Observable } from 'rxjs'
import { logIndex } from '../src/raft/ids.js'
import { present } from '../streams/base/rx/present.js'
import { type Raft, utf8 } from '../streams/index.js'
import type { Given } from '../streams/server/changes/applyCh.js'

type Server<C> = { readonly apply$: Observable<Given<C>> }

/** The commands in `apply$`. */
export const commandsOf = <C>({ apply$ }: Server<C>) => apply$.pipe(filter((given) => given._tag === 'Command'))

/** The same without the commands that a running server has got already. */
export const commandsFromNow = <C>(server: Server<C> & Pick<Raft, 'state$'>) => {
  const { applyingIndex } = present(server.state$)!
  return commandsOf(server).pipe(filter(({ index }) => index > applyingIndex))
}

/** The snapshots in `apply$`. */
export const snapshotsOf = <C>({ apply$ }: Server<C>) => apply$.pipe(filter((given) => given._tag === 'State'))

/** The texts that a server without snapshots has applied by now. `apply$` would give them a turn later. */
export const appliedTexts = ({ state$ }: Pick<Raft, 'state$'>) => {
  const { log, lastApplied } = present(state$)!
  const entries = log.from(logIndex(1)).slice(0, lastApplied)
  return entries.filter(({ kind }) => kind === 'command').map(({ command }) => utf8.decode(command))
}
