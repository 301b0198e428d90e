import { useState } from 'preact/hooks'
import { count } from '../../streams/products/kv/monitor/format.js'
import { type FeedPage, type LiveCommand, maxShownCommands } from '../../streams/replica/admin/dashboard.js'
import { Panel } from '../look/panel.js'
import { commandsWith, useLatest } from './api.js'
import { PathLinks } from './pathLinks.js'
import { linkTo } from './place.js'
import { Author, pathText, Payload, timeOf } from './texts.js'

/** The commands as they happen. Opening one pauses the list, so that it stays in its place. */
export const Commands = ({ filter }: { readonly filter: string }) => {
  const live = useLatest(() => commandsWith(filter), [filter])
  const [paused, setPaused] = useState<FeedPage | null>(null)
  const shown = paused ?? live
  const onFilter = (text: string): void => {
    setPaused(null)
    history.replaceState(null, '', linkTo('commands', { filter: text }))
    dispatchEvent(new Event('hashchange'))
  }
  return (
    <Panel
      title="Commands"
      wide
      note={<span class="faint">{paused === null ? `the last ${maxShownCommands}, newest first` : 'paused'}</span>}
    >
      <div class="asked">
        <label for="filter">Filter</label>
        <input
          id="filter"
          type="search"
          autocapitalize="off"
          placeholder="type, user, outcome or key"
          value={filter}
          onInput={({ currentTarget }) => onFilter(currentTarget.value)}
        />
        <button type="button" onClick={() => setPaused(paused === null ? live : null)}>
          {paused === null ? 'Pause' : 'Resume'}
        </button>
      </div>
      {typeof live?.problem === 'string' && (
        <p role="alert" class="remark">
          No commands arrive now. {live.problem}
        </p>
      )}
      {shown?.items.length === 0 && shown.problem === null && (
        <p class="faint">No recent command matches. Older commands are in the archive, if the store has one.</p>
      )}
      <ol class="feed">
        {shown?.items.map((item) => (
          <li key={item.serial}>
            {item._tag === 'Remark' ? (
              <p class="remark">
                {timeOf(item.at)} {item.text}
              </p>
            ) : (
              <Command command={item} onOpen={() => setPaused(shown)} />
            )}
          </li>
        ))}
      </ol>
    </Panel>
  )
}

const colours: Readonly<Record<string, string>> = { applied: 'Healthy', threw: 'Unavailable' }

const Command = ({ command, onOpen }: { readonly command: LiveCommand; readonly onOpen: () => void }) => {
  const { at, index, type, outcome, problem, changes, changeCount } = command
  return (
    <details>
      <summary onClick={onOpen}>
        <time class="faint">{timeOf(at)}</time>
        <b>{type}</b>
        <span class={`state ${colours[outcome] ?? ''}`}>{outcome}</span>
        <Author of={command} />
        <code class={problem === null ? 'faint more' : 'bad more'}>{problem ?? changes.map(({ path }) => pathText(path)).join(', ')}</code>
      </summary>
      <div class="opened">
        {problem !== null && <code class="bad">{problem}</code>}
        {changes.map(({ op, path, value }) => (
          <p class="code">
            <span class="faint">{op}</span> <PathLinks path={path} /> {value !== '' && <ins>{value}</ins>}
          </p>
        ))}
        <p class="faint">
          {changeCount === 0 && 'It has changed nothing. '}
          {changeCount === null && 'Its changes are too large to show here. '}
          {changeCount !== null && changeCount > changes.length && `These are the first of ${count(changeCount)} changes. `}
          It is in entry {count(index)}. <Payload of={command} />
        </p>
      </div>
    </details>
  )
}
