import { useState } from 'preact/hooks'
import { Page } from './page.js'
import { stories, type Story } from './presets.js'

/** A choice of runs. The chosen one begins at once. */
export const PresetChoice = ({ onWatch }: { readonly onWatch: (story: Story) => void }) => {
  const [story, choose] = useState<Story | null>(null)
  return (
    <div class="stories">
      <label>
        Watch{' '}
        <select
          value={story?.title ?? ''}
          onChange={({ currentTarget }) => {
            const chosen = stories.find(({ title }) => title === currentTarget.value) ?? null
            choose(chosen)
            if (chosen !== null) onWatch(chosen)
          }}
        >
          <option value="">a run of your own</option>
          {stories.map(({ title }) => (
            <option key={title}>{title}</option>
          ))}
        </select>
      </label>
      {story !== null && (
        <p>
          {story.says} <Page name={story.page}>More about it</Page>
        </p>
      )}
    </div>
  )
}
