import { logIndex } from '../../src/raft/ids.js'
import type { Entry } from '../../src/raft/state/entry.js'
import type { Server } from '../../src/raft/state/server.js'
import { colourOf } from '../../streams/testing/picture/logs.js'
import { utf8 } from '../../streams/raft/wire/codec.js'
import { Role } from '../look/role.js'
import { roleOf } from './ring.js'
import type { Session } from './session.js'

/** The most entries of a log that are shown: its last ones. */
const shownEntries = 12

/** What each server knows, with its log. */
export const Servers = ({ session }: { readonly session: Session }) => (
  <div class="scrolls" tabIndex={0} role="region" aria-label="Servers and their logs">
    <table>
      <thead>
        <tr>
          <th>server</th>
          <th>role</th>
          <th class="number">term</th>
          <th>vote</th>
          <th>log</th>
        </tr>
      </thead>
      <tbody>
        {session.run.machines.map((machine) => {
          const server = session.run.stateOf(machine.id)
          return (
            <tr key={machine.id}>
              <td>{machine.id}</td>
              <td>
                <Role of={roleOf(session.run, machine)} />
              </td>
              <td class="number">{server?.currentTerm}</td>
              <td>{server?.votedFor ?? '–'}</td>
              <td>{server !== null && <LogOf server={server} />}</td>
            </tr>
          )
        })}
      </tbody>
    </table>
  </div>
)

const signOf = ({ kind, command }: Entry): string => (kind === 'command' ? utf8.decode(command) : kind === 'noop' ? '·' : '±')

const wordsOf = ({ kind, command, term }: Entry): string =>
  `${kind === 'command' ? `command ${utf8.decode(command)}` : kind === 'noop' ? 'beginning of a term' : 'change of members'}, term ${term}`

/** Each entry with its sign and the colour of its term. Those that are not committed have a dashed frame. */
const LogOf = ({ server: { log, commitIndex } }: { readonly server: Server }) => {
  const first = Math.max(log.base.index, log.lastIndex - shownEntries) + 1
  const entries = log.from(logIndex(first))
  return (
    <ol class="log" start={first}>
      {entries.map((entry, i) => {
        const isCommitted = first + i <= commitIndex
        const words = `${first + i}: ${wordsOf(entry)}${isCommitted ? '' : ', not committed'}`
        return (
          <li key={first + i} class={isCommitted ? '' : 'open'} style={{ '--term': colourOf(entry.term) }} title={words}>
            <span aria-hidden="true">{signOf(entry)}</span>
            <span class="unseen">{words}</span>
          </li>
        )
      })}
    </ol>
  )
}
