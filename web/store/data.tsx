import { useState } from 'preact/hooks'
import { startWith } from 'rxjs'
import { count, counted } from '../../streams/products/kv/monitor/format.js'
import type { Branch, Overview, Part, Path, TableSummary } from '../../streams/replica/admin/dashboard.js'
import { Panel } from '../look/panel.js'
import { partAt, Refusal, useLatest } from './api.js'
import { History } from './history.js'
import { PathLinks } from './pathLinks.js'
import { dataAt, type Place } from './place.js'
import { Columns, RowSearch, RowTable, valuesOf } from './rows.js'
import { keyText } from './texts.js'

const beginsWith = (path: Path, start: Path): boolean => start.every((key, at) => key === path[at])

/** The state, part by part. It is read when the user asks, and not live. */
export const Data = ({ place, overview }: { readonly place: Place; readonly overview: Overview }) => {
  const { path } = place
  const [round, setRound] = useState(0)
  const root = useLatest(() => partAt([]), [round])
  if (root === null) return <p>Reading</p>
  const outline = overview.store === null || root instanceof Refusal || root._tag !== 'Branch' ? null : root
  const table = outline?.tables.find((one) => one.path.length === path.length && beginsWith(path, one.path))
  const hasHistory = overview.store !== null || overview.hasArchive
  return (
    <>
      {outline !== null && <Slices outline={outline} path={path} />}
      <div key={dataAt(path)} class="column">
        <PartPanel place={place} table={table} round={round} onAgain={() => setRound(round + 1)} />
        {hasHistory && path.length > 0 && table === undefined && <History path={path} hasArchive={overview.hasArchive} />}
      </div>
    </>
  )
}

const Slices = ({ outline: { fields, tables }, path }: { readonly outline: Branch; readonly path: Path }) => {
  const paths = fields.flatMap(([slice]) => [[slice], ...tables.map((one) => one.path).filter((one) => one.length > 1 && one[0] === slice)])
  const current = paths.findLast((one) => beginsWith(path, one))
  return (
    <Panel title="Slices and tables" kind="slices">
      <nav aria-label="Parts of the state">
        {paths.map((one) => {
          const table = tables.find((other) => beginsWith(one, other.path))
          return (
            <a key={dataAt(one)} href={dataAt(one)} class={one.length > 1 ? 'inner' : ''} aria-current={one === current}>
              {one.at(-1)} {table !== undefined && <small>{counted(table.rows, 'row')}</small>}
            </a>
          )
        })}
      </nav>
    </Panel>
  )
}

interface PartProps {
  readonly place: Place
  readonly table: TableSummary | undefined
  /** It grows when the user asks for another read. */
  readonly round: number
  readonly onAgain: () => void
}

const PartPanel = ({ place, table, round, onAgain }: PartProps) => {
  const { path, query } = place
  const range = table === undefined ? query : { ...query, rows: '' }
  const answer = useLatest(() => partAt(path, range).pipe(startWith(null)), [dataAt(path, range), round])
  const part = answer instanceof Refusal ? null : answer
  const note = (
    <span class="faint">
      {part !== null && `at entry ${count(part.index)} `}
      <button type="button" class="whole" onClick={onAgain}>
        Read again
      </button>
    </span>
  )
  return (
    <Panel
      title={
        path.length === 0 ? (
          'State'
        ) : (
          <>
            <a href={dataAt([])}>State</a> / <PathLinks path={path} />
          </>
        )
      }
      note={note}
    >
      {(table !== undefined || 'rows' in query || part?._tag === 'Rows') && (
        <RowSearch place={place} indexes={table?.indexes ?? []} rows={part?._tag === 'Rows' ? part : null} />
      )}
      {answer === null && <p class="faint">Reading</p>}
      {answer instanceof Refusal && (
        <p role="alert" class="remark">
          {answer.message}
        </p>
      )}
      {answer instanceof Refusal && answer.status === 400 && table === undefined && <KeyForm path={path} />}
      {part?.isStale === true && (
        <p role="alert" class="remark">
          This data may be old, because no leader has confirmed it.
        </p>
      )}
      {part !== null && <Contents part={part} place={place} />}
    </Panel>
  )
}

const Contents = ({ part, place }: { readonly part: Part; readonly place: Place }) => {
  if (part._tag === 'Rows') return <RowTable rows={part} place={place} />
  if (part._tag === 'Leaf') return <p class="code leaf">{part.text}</p>
  return (
    <>
      {part.more > 0 && <KeyForm path={place.path} />}
      {part.rows === null ? (
        <FieldTable part={part} path={place.path} />
      ) : (
        <Columns rows={part.rows} caption={captionOf(part)} place={place} />
      )}
    </>
  )
}

const captionOf = ({ fields, more }: Branch): string =>
  more > 0 ? `These are the first of ${count(fields.length + more)} parts.` : counted(fields.length, 'record')

const FieldTable = ({ part, path }: { readonly part: Branch; readonly path: Path }) => (
  <table class="keys fields">
    {part.more > 0 && <caption class="faint">{captionOf(part)}</caption>}
    <tbody>
      {part.fields.map(([key, text]) => (
        <tr key={key}>
          <th scope="row" class="code">
            <a href={dataAt([...path, key])}>{keyText(key)}</a>
          </th>
          <td class="code">{text}</td>
        </tr>
      ))}
    </tbody>
  </table>
)

/** Leads to a part that is not listed. */
const KeyForm = ({ path }: { readonly path: Path }) => (
  <form class="asked" onSubmit={(event) => location.assign(dataAt([...path, valuesOf(event)['key'] ?? '']))}>
    <label for="key">Key</label>
    <input id="key" name="key" class="code" autocapitalize="off" />
    <button type="submit">Open</button>
  </form>
)
