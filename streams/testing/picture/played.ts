import type { NodeId } from '../../../src/raft/ids.js'
import type { Played } from '../scenario/check.js'
import type { Happening } from '../scenario/happening.js'
import { draw } from './draw.js'
import { rulerIn } from '../scenario/row.js'
import { setupOf } from '../scenario/setup.js'

const lastTerms = (id: NodeId, happenings: ReadonlyArray<Happening>): ReadonlyArray<number> => {
  const last = happenings.findLast((h) => h._tag === 'Stepped' && h.id === id)
  return last?._tag === 'Stepped' ? [...last.step.after.log].map(({ term }) => term) : []
}

/** The picture of a scenario. Its description is that of the scenario. */
export const pictureOf = ({ scenario, happenings }: Played): string => {
  const ruler = rulerIn(scenario.rows)
  const { servers, cuts } = setupOf(scenario, ruler.lengthMs)
  return draw({
    title: scenario.title,
    description: scenario.description.replaceAll('\n', ' '),
    ids: servers.map(({ id }) => id),
    // The commands of a log that the servers begin with are digits, and are shown beside the lanes.
    happenings: happenings.filter((h) => h._tag !== 'Applied' || !/\d/.test(h.command)),
    ruler,
    cuts,
    logs: servers.flatMap(({ id, log }) => (log === null ? [] : [{ id, before: log.terms, after: lastTerms(id, happenings) }])),
  })
}
