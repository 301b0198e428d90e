import { useEffect } from 'preact/hooks'
import { count, duration, size } from '../../streams/products/kv/monitor/format.js'
import { type LastThrow, type Overview, scanReducer } from '../../streams/replica/admin/dashboard.js'
import { Summary, type Totals } from '../dashboard/summary.js'
import { linkTo } from './place.js'
import { dateOf, timeOf } from './texts.js'

interface HeadlineProps {
  readonly overview: Overview
  readonly views: ReadonlyArray<string>
  readonly view: string
}

/** The name of the cluster, the links to the views, and the verdict. */
export const Headline = ({ overview, views, view }: HeadlineProps) => {
  const { cluster, at, verdict, refusals, lastThrows } = overview
  const name = cluster ?? 'rxraft'
  const age = verdict.health === 'Unknown' && at !== null ? [`This data is old: it is from ${dateOf(at)}.`] : []
  const findings = [...age, ...verdict.findings, ...lastThrows.slice(0, 1).map(sentenceOn), ...(refusals === null ? [] : [refusals])]
  useEffect(() => void (document.title = `${verdict.health} · ${name}`), [verdict.health, name])
  return (
    <header>
      <div class="bar">
        <h1>{name}</h1>
        <nav aria-label="Views">
          {views.map((one) => (
            <a key={one} href={linkTo(one)} aria-current={one === view ? 'page' : undefined}>
              {one}
            </a>
          ))}
        </nav>
        {at !== null && <p class="faint more">seen at {timeOf(at)}</p>}
      </div>
      <Summary verdict={{ ...verdict, findings }} totals={totalsOf(overview)} />
    </header>
  )
}

const sentenceOn = ({ type, at }: LastThrow): string =>
  `The reducer ${type === scanReducer ? 'of the scan' : type} ${at === null ? 'threw earlier' : `last threw on ${dateOf(at)}`}.`

const totalsOf = ({ members, store, archiveLagMs, pages }: Overview): Totals => {
  const up = ['Replicas up', `${members.filter(({ figures }) => figures !== null).length} of ${members.length}`] as const
  if (store === null) return [up, ['Leader', members.find(({ figures }) => figures?.role === 'Leader')?.id ?? 'none']]
  return [
    up,
    [
      'State',
      <>
        {size(store.bytes)} {store.maxBytes !== null && <small>of {size(store.maxBytes)}</small>}
      </>,
    ],
    ['Archive lag', archiveLagMs === null ? <small>no archive</small> : duration(archiveLagMs)],
    ['Pages', pages === null ? '–' : count(pages)],
  ]
}
