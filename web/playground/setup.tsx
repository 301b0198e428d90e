import { useState } from 'preact/hooks'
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
      {words} <WholeField {...{ min, max }} value={script[name]} onChange={(value) => start({ [name]: value })} />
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

interface WholeFieldProps {
  readonly min: number
  readonly max: number
  readonly value: number
  readonly onChange: (value: number) => void
}

/** It keeps what the reader types until the focus leaves, because each frame of a run draws it anew. */
const WholeField = ({ min, max, value, onChange }: WholeFieldProps) => {
  const [typed, setTyped] = useState<string | null>(null)
  return (
    <input
      type="number"
      required
      {...{ min, max }}
      value={typed ?? String(value)}
      onInput={({ currentTarget }) => setTyped(currentTarget.value)}
      onBlur={() => setTyped(null)}
      onChange={({ currentTarget }) => currentTarget.reportValidity() && onChange(Number(currentTarget.value))}
    />
  )
}
