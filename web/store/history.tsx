import { useEffect, useReducer } from 'preact/hooks'
import { endWith } from 'rxjs'
import { absurd } from '../../src/absurd.js'
import { count, counted } from '../../streams/products/kv/monitor/format.js'
import type { PastCommand, Path, Remark, SearchEvent } from '../../streams/replica/admin/dashboard.js'
import { Panel } from '../look/panel.js'
import { historyOf } from './api.js'
import { Author, dateOf, Payload } from './texts.js'

type Stage =
  | { readonly _tag: 'Idle' | 'Cancelled' }
  | { readonly _tag: 'Running'; readonly before: string | null }
  | Extract<SearchEvent, { readonly _tag: 'Ended' | 'Failed' }>

interface Search {
  readonly stage: Stage
  readonly part: number
  readonly finds: ReadonlyArray<PastCommand | Remark>
  readonly covered: { readonly sinceMs: number; readonly untilMs: number } | null
}

const idle: Search = { stage: { _tag: 'Idle' }, part: 0, finds: [], covered: null }

const step = (search: Search, event: Stage | SearchEvent): Search => {
  switch (event._tag) {
    case 'Running':
      return { ...(event.before === null ? idle : search), stage: event }
    case 'Progress':
      return { ...search, part: Math.max(search.part, event.part) }
    case 'Found':
      return {
        ...search,
        finds: [...search.finds, ...event.finds],
        covered: { sinceMs: event.sinceMs, untilMs: (search.covered ?? event).untilMs },
      }
    case 'Idle':
    case 'Cancelled':
    case 'Ended':
    case 'Failed':
      return search.stage._tag === 'Running' ? { ...search, stage: event } : search
    default:
      return absurd(event)
  }
}

const brokenOff: SearchEvent = { _tag: 'Failed', message: 'The search has broken off: try it again.' }

/** Who has changed a part of the state, and when. A search is expensive, so the user starts it. */
export const History = ({ path, hasArchive }: { readonly path: Path; readonly hasArchive: boolean }) => {
  const [search, dispatch] = useReducer(step, idle)
  const { stage, part, finds } = search
  const isRunning = stage._tag === 'Running'
  useEffect(() => {
    const subscription = isRunning ? historyOf(path, stage.before).pipe(endWith(brokenOff)).subscribe(dispatch) : null
    return () => subscription?.unsubscribe()
  }, [stage])
  if (!hasArchive)
    return (
      <Panel title="History">
        <p class="faint">Start the dashboard with --archive to see who has changed this, and when.</p>
      </Panel>
    )
  const before = stage._tag === 'Ended' ? stage.before : null
  const start = before === null ? 'Search the archive' : 'Search further back'
  return (
    <Panel title="History">
      <div class="asked">
        <button type="button" onClick={() => dispatch(isRunning ? { _tag: 'Cancelled' } : { _tag: 'Running', before })}>
          {isRunning ? 'Cancel' : start}
        </button>
        {isRunning && <progress aria-label="The searched part of the archive" value={part} />}
        <p class="faint reach" aria-live={isRunning ? 'off' : 'polite'}>
          {reachOf(search)}
        </p>
      </div>
      {stage._tag === 'Failed' && (
        <p role="alert" class="remark">
          {stage.message}
        </p>
      )}
      <ol class="history">
        {finds.map((find) => (
          <li>{find._tag === 'Remark' ? <p class="remark">{find.text}</p> : <Change command={find} />}</li>
        ))}
      </ol>
    </Panel>
  )
}

const reachOf = ({ stage, finds, covered }: Search): string => {
  if (stage._tag === 'Idle') return 'The search finds who has changed this, with the newest change first.'
  const cancelled = stage._tag === 'Cancelled' ? 'The search was cancelled. ' : ''
  if (covered === null) return stage._tag === 'Running' ? 'The search replays the commands since the latest base.' : cancelled
  const found = counted(finds.filter(({ _tag }) => _tag === 'Command').length, 'change')
  const end = stage._tag === 'Ended' && stage.before === null ? ', where the archive begins' : ''
  return `${cancelled}Found ${found} from ${dateOf(covered.untilMs)} back to ${dateOf(covered.sinceMs)}${end}.`
}

const Change = ({ command }: { readonly command: PastCommand }) => {
  const { at, isApproximate, index, type, payload, fields, fieldCount } = command
  return (
    <>
      <div class="heading">
        <p>
          <b>{type}</b> by <Author of={command} />
        </p>
        <span class="faint">
          {isApproximate && 'about '}
          {dateOf(at)} · entry {count(index)}
        </span>
      </div>
      {payload !== null && <Payload of={command} />}
      <table class="keys fields">
        {fieldCount > fields.length && (
          <caption class="faint">
            These are {fields.length} changed ones of {count(fieldCount)} fields.
          </caption>
        )}
        <thead>
          <tr>
            {['Field', 'Before', 'After'].map((title) => (
              <th scope="col">{title}</th>
            ))}
          </tr>
        </thead>
        <tbody class="code">
          {fields.map(({ name, before, after }) => (
            <tr class={before === after ? 'faint' : ''}>
              <th scope="row">{name}</th>
              <td>{[after, '–'].includes(before) ? before : <del>{before}</del>}</td>
              <td>{[before, '–'].includes(after) ? after : <ins>{after}</ins>}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}
