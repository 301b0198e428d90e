import { maxGroups, maxSeed, maxServers, type Script } from '../../streams/testing/playground/script.js'
import { Menu } from './menu.js'
import type { Session } from './session.js'

interface SetupProps {
  readonly session: Session
  readonly onStart: (script: Script) => void
}

/** The options of a new run. Each change begins one. */
export const Setup = ({ session: { script }, onStart }: SetupProps) => {
  const start = (changed: Partial<Script>): void => onStart({ ...script, untilMs: 0, actions: [], ...changed })
  const whole = (name: 'seed' | 'servers' | 'groups' | 'delayMs', words: string, min: number, max: number) => (
    <label>
      {words}{' '}
      <input
        type="number"
        min={min}
        max={max}
        value={script[name]}
        onChange={({ currentTarget }) => {
          if (currentTarget.value !== '' && currentTarget.validity.valid) start({ [name]: Number(currentTarget.value) })
        }}
      />
    </label>
  )
  return (
    <Menu label="New run">
      <p>Each change begins a new run.</p>
      <div class="setup">
        {whole('seed', 'Seed', 0, maxSeed)}
        {whole('servers', 'Servers', 1, maxServers)}
        {whole('groups', 'Groups', 1, maxGroups)}
        {whole('delayMs', 'Delay of a message, ms', 1, 1_000)}
        <label>
          Rules{' '}
          <select value={script.rules} onChange={({ currentTarget }) => start({ rules: currentTarget.value as Script['rules'] })}>
            <option value="library">with pre-vote</option>
            <option value="paper">Figure 2 alone</option>
          </select>
        </label>
      </div>
    </Menu>
  )
}
