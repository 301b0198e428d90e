import { actionText } from '../../streams/testing/playground/text.js'
import type { Session } from './session.js'
import { describeDeed, describeFailure } from './words.js'

/** The most actions that are listed: the last ones. */
const shownActions = 30

/** What was done in this run, the newest first. A click on a time goes back to just before it. */
export const Actions = ({ session, onGoTo }: { readonly session: Session; readonly onGoTo: (timeMs: number) => void }) => {
  const { script, run, runs, shown } = session
  const first = Math.max(0, script.actions.length - shownActions)
  const items = script.actions.slice(first).map((action, i) => {
    const failure = run.failures.get(first + i)
    return (
      <li key={`${first + i} ${actionText(action)}`} class={failure === undefined ? '' : 'failed'}>
        <button type="button" onClick={() => onGoTo(action.atMs - 1)}>
          {action.atMs.toLocaleString('en')} ms
        </button>{' '}
        {action.server}: {describeDeed(action.deed, action.detail)}
        {failure !== undefined && (
          <span class="error">
            {' '}
            ({runs.length > 1 && `in group ${shown + 1}, `}
            {describeFailure(failure)})
          </span>
        )}
      </li>
    )
  })
  return (
    <ol class="actions" aria-label="What was done">
      {items.length === 0 && <li class="faint">Nothing was done yet. Click a server, or a line to cut that link.</li>}
      {items.reverse()}
    </ol>
  )
}
