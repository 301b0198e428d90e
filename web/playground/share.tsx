import { either } from 'fp-ts'
import { useRef, useState } from 'preact/hooks'
import { scenarioOf } from '../../streams/testing/playground/scenario.js'
import { linkOfMarbles } from './draft.js'
import { Menu } from './menu.js'
import type { Session } from './session.js'

interface ShareProps {
  readonly session: Session
  readonly isRunning: boolean
  /** Called with the reason why something cannot be saved, or with null when it was saved. */
  readonly onError: (message: string | null) => void
}

const linkTo = (text: string): string => `data:text/plain;charset=utf-8,${encodeURIComponent(text)}`

/** Gives the reader a file. To make it takes as long as some runs, so it is made only when it is asked for. */
const save = (name: string, text: string): void =>
  Object.assign(document.createElement('a'), { download: name, href: linkTo(text) }).click()

const addressWith = (link: string): string => `${location.href.split('#')[0]}#${link}`

const presentOf = ({ script, hash, link, file }: Session): Pick<Session, 'script' | 'hash' | 'link' | 'file'> => ({
  script,
  hash,
  link,
  file,
})

/** The ways to keep this run, and to give it to others. While the run goes on, the open menu holds its texts still. */
export const Share = ({ session, isRunning, onError }: ShareProps) => {
  const [isOpen, setOpen] = useState(false)
  const held = useRef<ReturnType<typeof presentOf> | null>(null)
  if (held.current === null || !isOpen || !isRunning) held.current = presentOf(session)
  const { script, hash, link, file } = held.current
  const saveScenario = (): void => {
    const scenario = scenarioOf(script)
    onError(either.isLeft(scenario) ? scenario.left.message : null)
    if (either.isRight(scenario)) save('run.marbles', scenario.right)
  }
  return (
    <Menu label="Share" onToggle={setOpen}>
      {link === null ? (
        <p>This run is too long for a link: save it as a file.</p>
      ) : (
        <>
          <Copyable name="This link holds the whole run" text={addressWith(link)} />
          <Copyable name="The same run in Node" text={`rxraft sim --link '#${link}'`} />
        </>
      )}
      <p>
        Hash of the run so far: <span class="code hash">{hash}</span>
      </p>
      <div class="row">
        <a class="button" download="run.txt" href={linkTo(file)}>
          Save as a file
        </a>
        <button type="button" onClick={saveScenario}>
          Save as a scenario
        </button>
      </div>
    </Menu>
  )
}

/** The ways to keep the text of the editor, and to give it to others. */
export const ShareMarbles = ({ text }: { readonly text: string }) => {
  const link = linkOfMarbles(text)
  return (
    <Menu label="Share">
      {link === null ? (
        <p>These marbles are too long for a link: save them as a file.</p>
      ) : (
        <Copyable name="This link holds the marbles" text={addressWith(link)} />
      )}
      <div class="row">
        <button type="button" onClick={() => save('diagram.marbles', text.toWellFormed())}>
          Save as a file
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
