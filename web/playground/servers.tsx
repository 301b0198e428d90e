import { logIndex } from '../../src/raft/ids.js'
import type { Entry } from '../../src/raft/state/entry.js'
import type { Progress } from '../../src/raft/state/progress.js'
import type { Server } from '../../src/raft/state/server.js'
import { colourOf } from '../../streams/testing/picture/logs.js'
import { utf8 } from '../../streams/wire/codec.js'
import { Panel } from '../look/panel.js'
import { Role } from '../look/role.js'
import { LogLegend } from './legend.js'
import { roleOf } from './ring.js'
import type { Session } from './session.js'

/** The indexes that are shown: the last ones of the longest log, and the one after them. */
const slots = 12

/**
 * What each server knows, with its log, and what the leader knows of it. Entries of one index are one below the other.
 */
export const Servers = ({ session: { run, runs, shown } }: { readonly session: Session }) => {
  const role = run.leader && run.stateOf(run.leader.id)!.role
  const leader = role?._tag === 'Leader' ? role : null
  const first = Math.max(1, ...run.machines.map(({ id }) => (run.stateOf(id)?.log.lastIndex ?? 0) + 2 - slots))
  const note = run.leader === null ? 'no server leads' : `nextIndex and matchIndex are those of ${run.leader.id}`
  return (
    <Panel title={runs.length === 1 ? 'Logs' : `Logs of group ${shown + 1}`} kind="logs" note={<span class="faint">{note}</span>}>
      <table class={run.machines.length > 6 ? 'dense' : ''}>
        <thead>
          <tr>
            <th>server</th>
            <th>role</th>
            <th class="number">term</th>
            <th>vote</th>
            <th class="number">nextIndex</th>
            <th class="number">matchIndex</th>
            <th>log</th>
          </tr>
        </thead>
        <tbody>
          {run.machines.map((machine) => {
            const server = run.stateOf(machine.id)
            const progress = leader?.follower(machine.id)
            return (
              <tr key={machine.id}>
                <td>
                  <b>{machine.id}</b>
                </td>
                <td>
                  <Role of={roleOf(run, machine)} />
                </td>
                <td class="number">{server?.currentTerm}</td>
                <td>{server?.votedFor ?? '–'}</td>
                <td class="number">{progress?.nextIndex ?? '–'}</td>
                <td class="number">{progress?.matchIndex ?? '–'}</td>
                <td>{server !== null && <LogOf {...{ server, progress, first }} />}</td>
              </tr>
            )
          })}
        </tbody>
      </table>
      <LogLegend />
    </Panel>
  )
}

const signOf = ({ kind, command }: Entry): string => (kind === 'command' ? utf8.decode(command) : kind === 'noop' ? '·' : '±')

const wordsOf = ({ kind, command, term }: Entry): string =>
  `${kind === 'command' ? `command ${utf8.decode(command)}` : kind === 'noop' ? 'beginning of a term' : 'change of members'}, term ${term}`

interface LogProps {
  readonly server: Server
  readonly progress: Progress | undefined
  /** The index of the first slot. */
  readonly first: number
}

/** Each entry with its index, its sign and the colour of its term. Those that are not committed have a dashed frame. */
const LogOf = ({ server: { log, commitIndex }, progress, first }: LogProps) => {
  if (log.lastIndex > 0 && log.lastIndex < first) return <p class="log faint">ends at index {log.lastIndex}</p>
  const from = Math.max(first, log.base.index + 1)
  const markAt = (kind: string, index = 0) =>
    index >= first && index < first + slots && <li class={`mark ${kind}`} style={{ gridColumn: index - first + 1 }} aria-hidden="true" />
  return (
    <ol class="log" style={{ gridTemplateColumns: `repeat(${slots}, minmax(0, 1fr))` }}>
      {log.from(logIndex(from)).map((entry, i) => {
        const index = from + i
        const words = `${index}: ${wordsOf(entry)}${index <= commitIndex ? '' : ', not committed'}`
        const style = { '--term': colourOf(entry.term), gridColumn: index - first + 1 }
        return (
          <li key={index} class={index <= commitIndex ? 'entry' : 'entry open'} style={style} title={words}>
            <small aria-hidden="true">{index}</small>
            <b aria-hidden="true">{signOf(entry)}</b>
            <span class="unseen">{words}</span>
          </li>
        )
      })}
      {markAt('match', progress?.matchIndex)}
      {markAt((progress?.nextIndex ?? 0) > log.lastIndex ? 'next free' : 'next', progress?.nextIndex)}
    </ol>
  )
}
