import { actionText } from '../../streams/testing/playground/text.js'
import type { Session } from './session.js'
import { describeDeed } from './words.js'

/** The most actions that are listed: the last ones. */
const shownActions = 30

/** What was done in this run, the newest first. A click on a time goes back to just before it. */
export const Actions = ({ session: { script }, onGoTo }: { readonly session: Session; readonly onGoTo: (timeMs: number) => void }) => (
  <ol class="actions" aria-label="What was done">
    {script.actions.length === 0 && <li class="faint">Nothing was done yet. Click a server, or a line to cut that link.</li>}
    {script.actions
      .slice(-shownActions)
      .reverse()
      .map((action, i) => (
        <li key={`${i} ${actionText(action)}`}>
          <button type="button" onClick={() => onGoTo(action.atMs - 1)}>
            {action.atMs.toLocaleString('en')} ms
          </button>{' '}
          {action.server}: {describeDeed(action.deed, action.detail)}
        </li>
      ))}
  </ol>
)
