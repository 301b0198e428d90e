import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { counted } from '../../streams/products/kv/monitor/format.js'
import type { Rows } from '../../streams/replica/admin/dashboard.js'
import type { Query } from './api.js'
import { dataAt, type Place } from './place.js'
import { keyText } from './texts.js'

/** Takes over the submission of a form, and returns its filled fields. */
export const valuesOf = (event: SubmitEvent & { readonly currentTarget: HTMLFormElement }): Query => {
  event.preventDefault()
  return Object.fromEntries(
    [...new FormData(event.currentTarget)].flatMap(([name, value]) => (typeof value === 'string' && value !== '' ? [[name, value]] : [])),
  )
}

interface RowSearchProps {
  readonly place: Place
  readonly indexes: ReadonlyArray<string>
  readonly rows: Rows | null
}

/** Chooses the rows of a table by key or by index, and turns their pages. */
export const RowSearch = ({ place: { path, query }, indexes, rows }: RowSearchProps) => {
  const { after, ...first } = query
  const [typed, setTyped] = useState(first)
  useLayoutEffect(() => setTyped(first), [dataAt(path, first)])
  const { by = '', search = '', reverse } = typed
  /** A cursor only leads forwards, so each page remembers the one before it. A linked page leads back to the first. */
  const previous = useRef(new Map<string | undefined, Query>()).current
  const open = (wanted: Query): void => location.assign(dataAt(path, { ...wanted, rows: '' }))
  const next = rows?.next ?? null
  const turn = (): void => {
    if (next === null) return
    previous.set(next, query)
    open({ ...first, after: next })
  }
  const hint = by.includes(',') ? 'a value, or ["one",2]' : 'a value'
  return (
    <form class="asked" onSubmit={(event) => open(valuesOf(event))}>
      <select name="by" aria-label="Search by" value={by} onChange={({ currentTarget }) => setTyped({ ...typed, by: currentTarget.value })}>
        <option value="">key begins with</option>
        {indexes.map((fields) => (
          <option key={fields} value={fields}>
            {fields} is
          </option>
        ))}
      </select>
      <input
        name="search"
        type="search"
        aria-label="Search for"
        class="code"
        autocapitalize="off"
        placeholder={by === '' ? '' : hint}
        value={search}
        onInput={({ currentTarget }) => setTyped({ ...typed, search: currentTarget.value })}
      />
      <label class="check">
        <input
          name="reverse"
          type="checkbox"
          checked={Boolean(reverse)}
          onChange={() => setTyped({ ...typed, reverse: reverse ? '' : 'on' })}
        />{' '}
        last first
      </label>
      <button type="submit">Search</button>
      <span class="paging">
        <button type="button" disabled={after === undefined} onClick={() => open(previous.get(after) ?? first)}>
          Back
        </button>
        <button type="button" disabled={rows?.next === null} onClick={turn}>
          More
        </button>
      </span>
    </form>
  )
}

export const RowTable = ({ rows: { rows, count }, place }: { readonly rows: Rows; readonly place: Place }) => {
  if (rows.length === 0) return <NoRows {...place} />
  const caption = `${rows.length} of ${counted(count, 'after' in place.query ? 'remaining row' : 'row')}`
  return <Columns rows={rows} caption={caption} place={place} />
}

interface ColumnsProps {
  readonly rows: Rows['rows']
  readonly caption: string
  readonly place: Place
}

/** Records with a column for each field. Each key leads to its whole record. */
export const Columns = ({ rows, caption, place }: ColumnsProps) => {
  const names = [...new Set(rows.flatMap(({ fields }) => fields.map(([name]) => name)))]
  return (
    <div class="scrolled">
      <table class="rows">
        <caption class="faint">{caption}</caption>
        <thead>
          <tr>
            {['Key', ...names].map((name) => (
              <th scope="col">{keyText(name)}</th>
            ))}
          </tr>
        </thead>
        <tbody class="code">
          {rows.map(({ key, fields }) => (
            <tr key={key}>
              <th scope="row">
                <a href={dataAt([...place.path, key])}>{keyText(key)}</a>
              </th>
              {names.map((name) => (
                <td>{fields.find((field) => field[0] === name)?.[1]}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

const NoRows = ({ path, query: { by, search } }: Place) => (
  <p class="path">
    No row was found. {by !== undefined && 'A text that looks like a number needs quotes, as in "7".'}
    {by === undefined && search !== undefined && (
      <>
        If it was deleted, see <a href={dataAt([...path, search])}>the history of {search}</a>.
      </>
    )}
  </p>
)
