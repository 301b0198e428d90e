import { either } from 'fp-ts'
import { render } from 'preact'
import { useCallback, useEffect, useReducer, useRef, useState } from 'preact/hooks'
import { plainText } from '../../streams/base/text/plain.js'
import { defaultScript, type Script } from '../../streams/testing/playground/script.js'
import { scenariosIn } from '../../streams/testing/scenario/file.js'
import { Cluster } from './cluster.js'
import { Controls, type Speed } from './controls.js'
import { isAtEditor, useDraft } from './draft.js'
import { Help } from './help.js'
import { Lamps } from './lamps.js'
import { Page } from './page.js'
import { Picture } from './picture.js'
import { Servers } from './servers.js'
import { Scenarios } from './scenarios.js'
import { Session } from './session.js'
import { Setup } from './setup.js'
import { Share, ShareMarbles } from './share.js'
import { scriptFor, type Preset } from './presets.js'
import { PresetChoice } from './presetChoice.js'
import { isTrace, type OpenedTrace, Trace, traceOf } from './trace.js'

/** A page that was hidden or slow does not run the lost time at once. */
const longestFrameMs = 100

/** The largest file that is opened. Traces are the longest ones. */
const maxFileBytes = 20_000_000

/** Browsers refuse to change an address much more often. */
const keepEveryMs = 1_000

const isCalm = matchMedia('(prefers-reduced-motion: reduce)').matches

/** Before the shortest election timeout nothing happens, so a new reader begins there. */
const welcome: Script = { ...defaultScript, untilMs: defaultScript.electionTimeoutMs.min }

/** The session of the address; a new one if it has none. */
const opened = (): { readonly session: Session; readonly error: string | null } =>
  either.match<string, Session, { readonly session: Session; readonly error: string | null }>(
    (error) => ({ session: new Session(welcome), error }),
    (session) => ({ session, error: null }),
  )(location.hash === '' || isAtEditor() ? either.right(new Session(welcome)) : Session.of(location.hash))

const first = opened()

const Playground = () => {
  const [session, setSession] = useState(first.session)
  const [error, setError] = useState(first.error)
  const [isRunning, setRunning] = useState(!isCalm && location.hash === '')
  const [speed, setSpeed] = useState<Speed>(0.025)
  const [preset, setPreset] = useState<Preset | null>(null)
  const [trace, setTrace] = useState<OpenedTrace | null>(null)
  const draft = useDraft()
  /** The editor or a trace replaces the cluster. */
  const other = draft.isOpen ? <Scenarios draft={draft} /> : trace && <Trace trace={trace} />
  const [, redraw] = useReducer((n: number) => n + 1, 0)

  /** Writes the run into the address. A fork gets its own entry in the history, so that `Back` leads to the old run. */
  const keep = useCallback(
    (isFork = false): void => {
      const { link } = session
      if (link !== null && !isAtEditor()) history[isFork ? 'pushState' : 'replaceState'](null, '', `#${link}`)
      redraw(0)
    },
    [session],
  )

  useRun(isRunning, (passedMs) => {
    session.goTo(session.clockMs + passedMs * speed)
    if (session.isOver) setRunning(false)
    redraw(0)
  })
  /** A link with a mistake stays in the address until the reader does something, so that it can be corrected. */
  const isMistyped = useRef(first.error !== null)
  useEffect(() => {
    if (!isMistyped.current) keep()
    isMistyped.current = false
    if (!isRunning) return
    // Without the focus, the reader may be selecting the address.
    const often = setInterval(() => document.hasFocus() && keep(), keepEveryMs)
    return () => clearInterval(often)
  }, [isRunning, keep])

  const stop = (): void => {
    setError(null)
    setRunning(false)
  }
  const show = (opened: OpenedTrace | null): void => {
    stop()
    draft.close(session.link)
    setTrace(opened)
  }
  const edit = (text: string): void => {
    stop()
    keep()
    draft.open(text)
  }
  const openRun = (text: string): void => {
    const read = Session.of(text)
    if (either.isLeft(read)) return setError(read.left)
    show(null)
    setPreset(null)
    setSession(read.right)
  }
  const open = (text: string): void => {
    if (isTrace(text)) return either.match(setError, show)(traceOf(text))
    if (scenariosIn(text).length > 0 || /^\s*cluster\s/m.test(text)) edit(text)
    else openRun(text)
  }
  const openFile = (file: File | undefined): void => {
    if (file === undefined) return
    if (file.size > maxFileBytes) return setError(`${file.name} is too large for this page: a trace can be cut with head or tail.`)
    void file.text().then(plainText).then(open)
  }
  useEffect(() => {
    const follow = (): void => (isAtEditor() ? stop() : openRun(location.hash))
    addEventListener('popstate', follow)
    return () => removeEventListener('popstate', follow)
  }, [])

  const goTo = (timeMs: number): void => {
    setRunning(false)
    session.goTo(timeMs)
    keep()
  }
  const change = (act: () => boolean): void => {
    const isFork = session.endMs > Math.floor(session.clockMs)
    if (isFork) keep()
    if (!act()) setError('This run has no room for more: begin a new one.')
    keep(isFork)
  }
  const start = (script: Script): void => {
    setError(null)
    setPreset(null)
    setSession(new Session(script))
  }
  const watch = (chosen: Preset | null): void => {
    if (chosen !== null) {
      start(scriptFor(chosen))
      setRunning(!isCalm)
    }
    setPreset(chosen)
  }
  const showGroup = (group: number): void => {
    session.shown = group
    redraw(0)
  }
  const { run } = session

  return (
    <main
      class={other === null ? 'screen' : ''}
      onDragOver={(event) => event.preventDefault()}
      onDrop={(event) => {
        event.preventDefault()
        openFile(event.dataTransfer?.files[0])
      }}
    >
      <header>
        <h1>Raft playground</h1>
        {other === null && <PresetChoice preset={preset} onChoose={watch} />}
        <div class="menus">
          {other === null ? (
            <>
              <Lamps session={session} />
              <Setup session={session} onStart={start} />
              <button type="button" onClick={() => edit(draft.text)}>
                Edit marbles
              </button>
              <label class="button">
                Open a file
                <input class="unseen" type="file" onChange={(event) => openFile(event.currentTarget.files?.[0])} />
              </label>
              <Share {...{ session, isRunning }} onError={setError} />
            </>
          ) : (
            <button type="button" onClick={() => show(null)}>
              Back to the cluster
            </button>
          )}
          {draft.isOpen && <ShareMarbles text={draft.text} />}
          <Help />
        </div>
      </header>
      {error !== null && (
        <p class="error" role="alert">
          {error}
        </p>
      )}
      {other === null ? (
        <>
          <Controls
            {...{ session, isRunning, speed }}
            onRun={setRunning}
            onStep={() => {
              setRunning(false)
              session.step()
              keep()
            }}
            onGoTo={goTo}
            onSpeed={setSpeed}
          />
          <p class="unseen" role="status">
            {run.leader === null ? 'No server leads.' : `${run.leader.id} leads in term ${run.stateOf(run.leader.id)!.currentTerm}.`}
          </p>
          {preset !== null && (
            <p>
              {preset.says} <Page name={preset.page}>More about it</Page>
            </p>
          )}
          <div class="stage">
            <Cluster {...{ session, isCalm }} onChange={change} onShow={showGroup} onGoTo={goTo} />
            <Servers session={session} />
            <Picture session={session} everyMs={isRunning ? Math.max(1, Math.round(speed * 250)) : 1} />
          </div>
        </>
      ) : (
        other
      )}
    </main>
  )
}

/** Calls `pass` for each frame with the time since the last one, while `isRunning`. */
const useRun = (isRunning: boolean, pass: (passedMs: number) => void): void => {
  const latest = useRef(pass)
  latest.current = pass
  useEffect(() => {
    if (!isRunning) return
    let lastMs = performance.now()
    const frame = (nowMs: number): void => {
      latest.current(Math.min(longestFrameMs, Math.max(0, nowMs - lastMs)))
      lastMs = nowMs
      next = requestAnimationFrame(frame)
    }
    let next = requestAnimationFrame(frame)
    return () => cancelAnimationFrame(next)
  }, [isRunning])
}

render(<Playground />, document.body)
