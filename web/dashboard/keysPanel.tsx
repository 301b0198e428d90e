import { useEffect, useState } from 'preact/hooks'
import { count, size } from '../../streams/api/eventLog/format.js'
import { Panel } from '../look/panel.js'
import { addressOf, hexOf, type Item, type Page, type Cursor, cursorAfter, readKeys, textOf } from './keys.js'

/**
 * The bytes of a value that are shown at first, as text and as hex. Four characters of base64 stand for three bytes.
 */
const shownAtFirst = { text: 300, hex: 48 }

const Value = ({ base64, isHex }: { readonly base64: string; readonly isHex: boolean }) => {
  const [isWhole, setWhole] = useState(false)
  const beginning = (bytes: number): string => (isWhole ? base64 : base64.slice(0, (bytes / 3) * 4))
  const asText = beginning(shownAtFirst.text)
  const text = isHex ? null : textOf(asText, asText.length < base64.length)
  const asHex = beginning(shownAtFirst.hex)
  const isCut = (text === null ? asHex : asText).length < base64.length
  return (
    <td class="code">
      {text ?? hexOf(asHex)}
      {isCut && (
        <button type="button" class="whole" onClick={() => setWhole(true)}>
          all {size((base64.length / 4) * 3)}
        </button>
      )}
    </td>
  )
}

const Row = ({ item, isHex }: { readonly item: Item; readonly isHex: boolean }) => (
  <tr>
    <th scope="row" class="code">
      {item.key ?? hexOf(item.keyBase64 ?? '')}
    </th>
    <Value base64={item.value} isHex={isHex} />
    <td class="number more">{count(item.modRevision)}</td>
  </tr>
)

const Table = ({ page: { revision, kvs }, isHex }: { readonly page: Page; readonly isHex: boolean }) => (
  <table class="keys">
    <caption class="faint">
      {kvs.length === 0 ? 'No key' : kvs.length === 1 ? '1 key' : `${kvs.length} keys`} at revision {count(revision)}
    </caption>
    {kvs.length > 0 && (
      <thead>
        <tr>
          <th scope="col">Key</th>
          <th scope="col">Value</th>
          <th scope="col" class="number more">
            Revision
          </th>
        </tr>
      </thead>
    )}
    <tbody>
      {kvs.map((item) => (
        <Row key={item.key ?? item.keyBase64} item={item} isHex={isHex} />
      ))}
    </tbody>
  </table>
)

interface KeysProps {
  readonly authorization: HeadersInit
  readonly hasShards: boolean
  /** The number of keys that the header shows. */
  readonly total: number
}

/**
 * The keys of the store, page by page. They are read when the user asks, and the first page also when `total` changes.
 */
export const Keys = ({ authorization, hasShards, total }: KeysProps) => {
  const [prefix, setPrefix] = useState('')
  /** The cursors of the pages up to the one that is shown. */
  const [cursors, setCursors] = useState<ReadonlyArray<Cursor>>([{ prefix: '' }])
  const [page, setPage] = useState<Page | string | null>(null)
  const [isHex, setHex] = useState(false)
  const cursor = cursors.at(-1)!

  useEffect(() => {
    let isLate = false
    void readKeys(cursor, authorization).then((read) => isLate || setPage(read))
    return () => void (isLate = true)
  }, [cursor, authorization, cursors.length === 1 && total])

  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    setCursors([{ prefix }])
  }
  const read = page === null || typeof page === 'string' ? null : page
  const next = read && cursorAfter(cursor, read)
  return (
    <Panel title="Keys" kind="major" note={hasShards && <span class="faint">of one shard at a time</span>}>
      <form class="asked" onSubmit={submit}>
        <label for="prefix">Begin with</label>
        <input id="prefix" class="code" value={prefix} onInput={({ currentTarget }) => setPrefix(currentTarget.value)} />
        <button type="submit">Read</button>
        <button type="button" disabled={cursors.length === 1} onClick={() => setCursors(cursors.slice(0, -1))}>
          Back
        </button>
        <button type="button" disabled={next === null} onClick={() => next && setCursors([...cursors, next])}>
          More
        </button>
        <button type="button" aria-pressed={isHex} onClick={() => setHex(!isHex)}>
          Hex
        </button>
      </form>
      {typeof page === 'string' && <p role="alert">{page}</p>}
      {read !== null && <Table key={addressOf(cursor)} page={read} isHex={isHex} />}
    </Panel>
  )
}
