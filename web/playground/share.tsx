import { either } from 'fp-ts'
import { scenarioOf } from '../../streams/testing/playground/scenario.js'
import { actionText } from '../../streams/testing/playground/text.js'
import type { Session } from './session.js'
import { describeDeed } from './words.js'

/** The most actions that are listed: the last ones. */
const shownActions = 30

interface ShareProps {
  readonly session: Session
  readonly onGoTo: (timeMs: number) => void
  readonly onOpen: (file: File | undefined) => void
  /** Called with the reason why something cannot be saved, or with null when it was saved. */
  readonly onError: (message: string | null) => void
}

const linkTo = (text: string): string => `data:text/plain;charset=utf-8,${encodeURIComponent(text)}`

/** Gives the reader a file. To make it takes as long as some runs, so it is made only when it is asked for. */
const save = (name: string, text: string): void =>
  Object.assign(document.createElement('a'), { download: name, href: linkTo(text) }).click()

/** What was done in this run, and the ways to keep it. */
export const Share = ({ session, onGoTo, onOpen, onError }: ShareProps) => {
  const { script, hash, link } = session
  const saveScenario = (): void => {
    const scenario = scenarioOf(script)
    onError(either.isLeft(scenario) ? scenario.left.message : null)
    if (either.isRight(scenario)) save('run.marbles', scenario.right)
  }
  return (
    <>
      {script.actions.length === 0 ? (
        <p class="faint">Nothing was done yet: click a server.</p>
      ) : (
        <ol class="actions">
          {script.actions.slice(-shownActions).map((action, i) => (
            <li key={`${i} ${actionText(action)}`}>
              <button type="button" onClick={() => onGoTo(action.atMs - 1)}>
                {action.atMs.toLocaleString('en')} ms
              </button>{' '}
              {action.server}: {describeDeed(action.deed, action.detail)}
            </li>
          ))}
        </ol>
      )}
      <p>
        Hash of the run so far: <span class="code hash">{hash}</span>
      </p>
      {link === null ? (
        <p>This run is too long for a link: save it as a file.</p>
      ) : (
        <p class="faint">
          The address of this page holds the run. Node gives the same hash:{' '}
          <code class="command">rxraft sim --link &apos;#{link}&apos;</code>
        </p>
      )}
      <div class="row">
        <a class="button" download="run.txt" href={linkTo(session.file)}>
          Save as a file
        </a>
        <button type="button" onClick={saveScenario}>
          Save as a scenario
        </button>
        <label class="button">
          Open a file
          <input class="unseen" type="file" onChange={(event) => onOpen(event.currentTarget.files?.[0])} />
        </label>
      </div>
    </>
  )
}
