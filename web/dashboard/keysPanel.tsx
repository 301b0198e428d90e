import { useEffect, useRef, useState } from 'preact/hooks'
import { count, size } from '../../streams/products/kv/monitor/format.js'
import { Panel } from '../look/panel.js'
import { addressOf, hexOf, type Item, type Page, type Cursor, cursorAfter, followKeys, textOf } from './keys.js'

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
  /** The number of committed entries. */
  readonly commits: number
  /** What the reader has typed. */
  readonly prefix: string
  readonly onPrefix: (prefix: string) => void
}

/** The keys of the store, page by page. The shown page follows each change. */
export const Keys = ({ authorization, hasShards, commits, prefix, onPrefix }: KeysProps) => {
  /** The cursors of the pages up to the one that is shown. */
  const [cursors, setCursors] = useState<ReadonlyArray<Cursor>>([{ prefix }])
  const [page, setPage] = useState<Page | string | null>(null)
  const [isHex, setHex] = useState(false)
  const cursor = cursors.at(-1)!
  const latest = useRef(commits)
  latest.current = commits

  useEffect(() => {
    const leaving = new AbortController()
    void followKeys(cursor, { authorization, version: () => latest.current, signal: leaving.signal }, setPage)
    return () => leaving.abort()
  }, [cursor, authorization])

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
        <input id="prefix" class="code" value={prefix} onInput={({ currentTarget }) => onPrefix(currentTarget.value)} />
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
