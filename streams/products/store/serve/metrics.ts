import { closeCodes } from '../../../../src/products/store/page/messages.js'
import { counter, gauge, type MetricFamily } from '../../../server/metrics/metricFamilies.js'
import type { PageCounts } from '../internals.js'

export const countReason = (counts: Record<string, number>, reason: string): void => void (counts[reason] = (counts[reason] ?? 0) + 1)

export const countClose = ({ refusedPages }: PageCounts, code: number): void =>
  countReason(refusedPages, Object.entries(closeCodes).find(([, one]) => one === code)?.[0] ?? String(code))

/** The metrics of `serveStore`. */
export const pageFamilies = ({ pages, queries, refusedPages, refusedQueries }: PageCounts): ReadonlyArray<MetricFamily> => [
  gauge('pages', 'Pages that are connected.', pages),
  gauge('page_queries', 'Queries that they follow.', queries),
  counter('page_refusals_total', 'Pages that were refused or sent away, by reason.', byReason({ tokenRefused: 0, ...refusedPages })),
  counter('query_refusals_total', 'Refusals of their queries, by reason.', byReason({ Failed: 0, TooLarge: 0, ...refusedQueries })),
]

const byReason = (counts: Readonly<Record<string, number>>) =>
  Object.entries(counts).map(([reason, value]) => ({ labels: { reason }, value }))
