import { type Draft, produce } from 'immer'
import { absurd } from '../../src/absurd.js'
import { type Happened, note } from '../../streams/products/kv/dashboard/event.js'
import { maxNotes, maxSeconds, type Row, type View } from './model.js'

/** The input of the view. `at` is milliseconds since the Unix epoch. */
export type ViewEvent =
  /** The present state of a server. */
  | { readonly _tag: 'RowChanged'; readonly server: string; readonly cells: Partial<Omit<Row, 'server' | 'endpoint'>> }
  | Happened
  /** A second has passed. */
  | { readonly _tag: 'Second'; readonly at: number }

/** The view after an event. If nothing changed, it is the same object. */
export const reduce = (view: View, event: ViewEvent): View =>
  produce(view, (draft) => {
    switch (event._tag) {
      case 'RowChanged':
        return updateRow(draft, event.server, event.cells)
      case 'Happened':
        return note(draft.notes, event, maxNotes)
      case 'Second':
        return second(draft, event.at)
      default:
        return absurd(event)
    }
  })

const updateRow = (draft: Draft<View>, server: string, cells: Partial<Row>): void => {
  const row = draft.rows.find((one) => one.server === server)
  // A late status may arrive after the server has stopped: ignore it.
  if (row !== undefined && (row.role !== 'Stopped' || cells.role === 'Starting')) Object.assign(row, cells)
}

const second = (draft: Draft<View>, at: number): void => {
  draft.now = at
  draft.commits.push(Math.max(...draft.rows.map(({ commitIndex }) => commitIndex)))
  if (draft.commits.length > maxSeconds) draft.commits.shift()
}
