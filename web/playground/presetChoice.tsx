import { useState } from 'preact/hooks'
import { Page } from './page.js'
import { presets, type Preset } from './presets.js'

/** A choice of runs. The chosen one begins at once. */
export const PresetChoice = ({ onWatch }: { readonly onWatch: (preset: Preset) => void }) => {
  const [preset, choose] = useState<Preset | null>(null)
  return (
    <div class="stories">
      <label>
        Watch{' '}
        <select
          value={preset?.title ?? ''}
          onChange={({ currentTarget }) => {
            const chosen = presets.find(({ title }) => title === currentTarget.value) ?? null
            choose(chosen)
            if (chosen !== null) onWatch(chosen)
          }}
        >
          <option value="">a run of your own</option>
          {presets.map(({ title }) => (
            <option key={title}>{title}</option>
          ))}
        </select>
      </label>
      {preset !== null && (
        <p>
          {preset.says} <Page name={preset.page}>More about it</Page>
        </p>
      )}
    </div>
  )
}
