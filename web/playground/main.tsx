import { either } from 'fp-ts'
import { type ComponentChildren, render } from 'preact'
import { useCallback, useEffect, useReducer, useRef, useState } from 'preact/hooks'
import { defaultScript, type Script } from '../../streams/testing/playground/script.js'
import { Panel } from '../look/panel.js'
import { Controls, type Speed } from './controls.js'
import { Lamps } from './lamps.js'
import { LogLegend, RingLegend } from './legend.js'
import { Page } from './page.js'
import { Picture } from './picture.js'
import { Ring } from './ring.js'
import { Servers } from './servers.js'
import { Scenarios, scenariosOf } from './scenarios.js'
import { Session, type Tool, tools } from './session.js'
import { Setup } from './setup.js'
import { Share } from './share.js'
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
  )(location.hash === '' ? either.right(new Session(welcome)) : Session.of(location.hash))

const first = opened()

const Playground = () => {
  const [session, setSession] = useState(first.session)
  const [error, setError] = useState(first.error)
  const [isRunning, setRunning] = useState(!isCalm && location.hash === '')
  const [speed, setSpeed] = useState<Speed>(0.025)
  const [tool, setTool] = useState<Tool>('crash')
  /** Scenarios or a trace that were opened. They replace the cluster. */
  const [other, setOther] = useState<ComponentChildren>(null)
  const [, redraw] = useReducer((n: number) => n + 1, 0)

  /** Writes the run into the address. A fork gets its own entry in the history, so that `Back` leads to the old run. */
  const keep = useCallback(
    (isFork = false): void => {
      const { link } = session
      if (link !== null) history[isFork ? 'pushState' : 'replaceState'](null, '', `#${link}`)
      redraw(0)
    },
    [session],
  )

  useRun(isRunning, (passedMs) => {
    session.goTo(session.clockMs + passedMs * speed)
    if (session.isOver) setRunning(false)
    redraw(0)
  })
  useEffect(() => {
    keep()
    if (!isRunning) return
    const often = setInterval(keep, keepEveryMs)
    return () => clearInterval(often)
  }, [isRunning, keep])

  const show = (other: ComponentChildren): void => {
    setError(null)
    setRunning(false)
    setOther(other)
  }
  const openRun = (text: string): void => {
    const read = Session.of(text)
    if (either.isLeft(read)) return setError(read.left)
    show(null)
    setSession(read.right)
  }
  const open = (text: string): void => {
    if (isTrace(text)) return either.match(setError, (trace: OpenedTrace) => show(<Trace trace={trace} />))(traceOf(text))
    const found = scenariosOf(text)
    if (either.isLeft(found)) return setError(found.left)
    if (found.right.length === 0) openRun(text)
    else show(<Scenarios text={text} />)
  }
  const openFile = (file: File | undefined): void => {
    if (file === undefined) return
    if (file.size > maxFileBytes) return setError(`${file.name} is too large for this page: a trace can be cut with head or tail.`)
    void file.text().then(open)
  }
  useEffect(() => {
    const follow = (): void => openRun(location.hash)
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
    setSession(new Session(script))
  }
  const watch = (preset: Preset): void => {
    start(scriptFor(preset))
    setRunning(!isCalm)
  }
  const showGroup = (group: number): void => {
    session.shown = group
    redraw(0)
  }
  const { nextServer, run } = session

  return (
    <main
      onDragOver={(event) => event.preventDefault()}
      onDrop={(event) => {
        event.preventDefault()
        openFile(event.dataTransfer?.files[0])
      }}
    >
      <header>
        <h1>Raft playground</h1>
        <p class="faint">A cluster of the real library in this page. Crash its leader, and see another one.</p>
        <p>
          <Page name="playground">How to use this page</Page> · <Page name="raft-in-marbles">Raft in pictures</Page> ·{' '}
          <Page name="figure-2">Raft&apos;s rules</Page>
        </p>
      </header>
      {error !== null && (
        <p class="error" role="alert">
          {error}
        </p>
      )}
      {other === null ? (
        <>
          <PresetChoice onWatch={watch} />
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
          <div class="panels">
            <Panel title="Cluster" wide={session.runs.length > 1}>
              <fieldset class="tools">
                <legend>A click on a server</legend>
                {(Object.keys(tools) as ReadonlyArray<Tool>).map((name) => (
                  <label key={name}>
                    <input type="radio" name="tool" checked={tool === name} onChange={() => setTool(name)} />
                    <span>{tools[name]}</span>
                  </label>
                ))}
              </fieldset>
              <div class="groups">
                {session.runs.map((run, group) => (
                  <div key={group}>
                    {session.runs.length > 1 && (
                      <button type="button" aria-pressed={session.shown === group} onClick={() => showGroup(group)}>
                        Group {group + 1}
                      </button>
                    )}
                    <Ring
                      {...{ session, run, tool, isCalm }}
                      onUse={(id) => change(() => session.use(tool, id, run))}
                      onCut={(a, b) => change(() => session.cutLink(a, b, run))}
                    />
                  </div>
                ))}
              </div>
              <p class="faint">A click on a line cuts that link, or heals it.</p>
              <RingLegend />
              {session.runs.length === 1 && (
                <button
                  type="button"
                  disabled={nextServer === null}
                  onClick={() => nextServer !== null && change(() => session.use('add', nextServer))}
                >
                  Add a server
                </button>
              )}
            </Panel>
            <Panel title="Servers">
              <Servers session={session} />
              <LogLegend />
              <h2>What was done</h2>
              <Share session={session} onGoTo={goTo} onOpen={openFile} onError={setError} />
            </Panel>
            <Panel title="The last part of the run" wide>
              <Picture session={session} everyMs={isRunning ? Math.max(1, Math.round(speed * 250)) : 1} />
            </Panel>
            <Panel title="What must always hold" wide>
              <Lamps session={session} />
            </Panel>
            <Panel title="A new run" wide>
              <Setup session={session} onStart={start} />
            </Panel>
          </div>
        </>
      ) : (
        <>
          <p>
            <button type="button" onClick={() => setOther(null)}>
              Back to the cluster
            </button>
          </p>
          {other}
        </>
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
