import { ClusterRecord } from '../../streams/testing/checkers/record.js'
import { allChecks } from '../../streams/testing/checkers/all.js'
import { Lamp } from '../look/lamp.js'
import { Menu } from './menu.js'
import type { Session } from './session.js'

const names = allChecks.map((check) => check(new ClusterRecord()).name)

/** The properties that are checked after each step. */
export const Lamps = ({ session }: { readonly session: Session }) => {
  const [violation = null] = session.runs.flatMap((run) => run.violation ?? [])
  const all = violation === null || names.includes(violation.name) ? names : [...names, violation.name]
  return (
    <Menu label={violation === null ? <Lamp shows="good">Safe</Lamp> : <Lamp shows="bad">Not safe</Lamp>}>
      <p>These properties are checked after each step.</p>
      <ul class="lamps">
        {all.map((name) => (
          <li key={name}>
            <Lamp shows={violation?.name === name ? 'bad' : 'good'}>
              {name}
              {violation?.name === name && `: broken at ${violation.at} ms. ${violation.message}`}
            </Lamp>
          </li>
        ))}
      </ul>
    </Menu>
  )
}
