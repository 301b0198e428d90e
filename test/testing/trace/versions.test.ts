import { expect, it } from '@jest/globals'
import { newestVersion } from '../../../src/raft/state/version.js'
import { acceptsTrace } from '../../../streams/testing/trace/figure2/accepts.js'
import type { TraceLine } from '../../../streams/testing/trace/line.js'
import { lineOf } from '../../../streams/testing/trace/lineOf.js'
import { cluster, now, type Server } from '../../server/cluster.js'

const ids = ['n1', 'n2', 'n3']

it('the trace of a rolling upgrade is allowed, and one in which a version rises too early is not', () => {
  const lines: TraceLine[] = []
  const watch = ({ inspect$ }: Server): void => void inspect$.subscribe((step) => lines.push(lineOf(step)))
  const { servers, elect, create, run } = cluster({ ids, storage: { incarnation: '0123456789abcdef0123456789abcdef' } })
  servers.forEach(watch)
  elect()
  const replaced = ids.map((id, i) => {
    servers[i]!.close()
    run(2_000)
    const newer = create(id, { stateMachineVersion: 2 })
    watch(newer)
    newer.start()
    run(2_000)
    return newer
  })
  expect(now(replaced[0]!.stateMachineVersion$)).toBe(2)
  expect(acceptsTrace(lines)).toEqual({ _tag: 'Accepted', lines: lines.length })

  const olderRuns = JSON.parse(
    JSON.stringify(lines).replaceAll(`"version":${newestVersion},"stateMachineVersion":2}`, `"version":${newestVersion}}`),
  ) as ReadonlyArray<TraceLine>
  expect(acceptsTrace(olderRuns)).toMatchObject({ _tag: 'Rejected' })
})
