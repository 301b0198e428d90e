import { presets, type Preset } from './presets.js'

interface PresetChoiceProps {
  readonly preset: Preset | null
  readonly onChoose: (preset: Preset | null) => void
}

/** A choice of runs to watch. */
export const PresetChoice = ({ preset, onChoose }: PresetChoiceProps) => (
  <label class="presets">
    Watch
    <select
      value={preset?.title ?? ''}
      onChange={({ currentTarget }) => onChoose(presets.find(({ title }) => title === currentTarget.value) ?? null)}
    >
      <option value="">a run of your own</option>
      {presets.map(({ title }) => (
        <option key={title}>{title}</option>
      ))}
    </select>
  </label>
)
