import { useState } from 'preact/hooks'
import { Panel } from '../look/panel.js'
import { Actions } from './actions.js'
import { RingLegend } from './legend.js'
import { Ring } from './ring.js'
import { type Session, type Tool, tools } from './session.js'

interface ClusterProps {
  readonly session: Session
  readonly isCalm: boolean
  /** Called with what changes the run. That returns false if the run is full. */
  readonly onChange: (act: () => boolean) => void
  readonly onShow: (group: number) => void
  readonly onGoTo: (timeMs: number) => void
}

/** A ring for each group, what a click on a server does, and what was done. */
export const Cluster = ({ session, isCalm, onChange, onShow, onGoTo }: ClusterProps) => {
  const [tool, setTool] = useState<Tool>('crash')
  const { runs, nextServer } = session
  const add = runs.length === 1 && (
    <button
      type="button"
      disabled={nextServer === null}
      onClick={() => nextServer !== null && onChange(() => session.use('add', nextServer))}
    >
      Add a server
    </button>
  )
  return (
    <Panel title="Cluster" kind="cluster" note={add}>
      <fieldset class="tools">
        <legend class="unseen">A click on a server</legend>
        {(Object.keys(tools) as ReadonlyArray<Tool>).map((name) => (
          <label key={name}>
            <input type="radio" name="tool" checked={tool === name} onChange={() => setTool(name)} />
            <span>{tools[name]}</span>
          </label>
        ))}
      </fieldset>
      <div class="groups" style={{ '--columns': Math.ceil(Math.sqrt(runs.length)) }}>
        {runs.map((run, group) => (
          <div key={group}>
            {runs.length > 1 && (
              <button type="button" aria-pressed={session.shown === group} onClick={() => onShow(group)}>
                Group {group + 1}
              </button>
            )}
            <div class="place">
              <Ring
                {...{ session, run, tool, isCalm }}
                onUse={(id) => onChange(() => session.use(tool, id, run))}
                onCut={(a, b) => onChange(() => session.cutLink(a, b, run))}
              />
            </div>
          </div>
        ))}
      </div>
      <RingLegend />
      <Actions {...{ session, onGoTo }} />
    </Panel>
  )
}
