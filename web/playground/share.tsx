import { either } from 'fp-ts'
import { scenarioOf } from '../../streams/testing/playground/scenario.js'
import { Menu } from './menu.js'
import type { Session } from './session.js'

interface ShareProps {
  readonly session: Session
  /** Called with the reason why something cannot be saved, or with null when it was saved. */
  readonly onError: (message: string | null) => void
}

const linkTo = (text: string): string => `data:text/plain;charset=utf-8,${encodeURIComponent(text)}`

/** Gives the reader a file. To make it takes as long as some runs, so it is made only when it is asked for. */
const save = (name: string, text: string): void =>
  Object.assign(document.createElement('a'), { download: name, href: linkTo(text) }).click()

/** The ways to keep this run, and to give it to others. */
export const Share = ({ session, onError }: ShareProps) => {
  const { script, hash, link } = session
  const saveScenario = (): void => {
    const scenario = scenarioOf(script)
    onError(either.isLeft(scenario) ? scenario.left.message : null)
    if (either.isRight(scenario)) save('run.marbles', scenario.right)
  }
  return (
    <Menu label="Share">
      {link === null ? (
        <p>This run is too long for a link: save it as a file.</p>
      ) : (
        <>
          <Copyable name="This link holds the whole run" text={`${location.href.split('#')[0]}#${link}`} />
          <Copyable name="The same run in Node" text={`rxraft sim --link '#${link}'`} />
        </>
      )}
      <p>
        Hash of the run so far: <span class="code hash">{hash}</span>
      </p>
      <div class="row">
        <a class="button" download="run.txt" href={linkTo(session.file)}>
          Save as a file
        </a>
        <button type="button" onClick={saveScenario}>
          Save as a scenario
        </button>
      </div>
    </Menu>
  )
}

const Copyable = ({ name, text }: { readonly name: string; readonly text: string }) => (
  <label class="copyable">
    {name}
    <input class="code" readOnly value={text} onFocus={({ currentTarget }) => currentTarget.select()} />
  </label>
)
