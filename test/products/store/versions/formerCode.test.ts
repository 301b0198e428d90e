import { describe, expect, it } from '@jest/globals'
import { applySaved, ofFormerFormat, withMigrations } from '../../../../src/products/store/versions/formerCode.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { last } from '../../kv/server/cluster.js'
import { ids } from '../cluster.js'
import { mended, running, withMigration } from './deployment.js'

const isOver = 'No member needs migrations[2] any more. An older backup may.'

/** A follower dies when it has applied the migration, and before it has a snapshot. */
const withOneUnsaved = () => {
  const cluster = running({ activation: 'manual' })
  const { deploy, leader, followers, crash, run } = cluster
  deploy(mended)
  const follower = followers()[0]!
  follower.version$.subscribe((version) => version === 2 && crash(follower.id))
  void leader().activate()
  run(2_000)
  return { ...cluster, id: follower.id }
}

describe('a migration', () => {
  it('is needed by no member soon after its activation, and can then be deleted', () => {
    const { deploy, each, said, counters } = running()
    expect(each((store) => store.formerCode())).toEqual([null, null, null])
    deploy(mended)
    expect(each((store) => store.formerCode())).toEqual(ids.map(() => ({ members: [], migrations: [2], reducers: false, message: isOver })))
    deploy(mended)
    expect(said.filter((line) => line === isOver)).toHaveLength(3)
    deploy({ version: 2 })
    expect([counters(), each((store) => store.formerCode())]).toEqual([ids.map(() => 300), ids.map(() => null)])
  })

  it('is needed by a member that has no snapshot after it, until that has one', () => {
    const { id, leader, start, run } = withOneUnsaved()
    expect(leader().formerCode()).toMatchObject({
      members: [id],
      message: `Keep migrations[2]: a start of ${id} needs that until there is a snapshot.`,
    })
    start(id, mended)
    run(2_000)
    expect(leader().formerCode()).toMatchObject({ members: [] })
  })

  it('is not needed by a member that was removed, nor by one that comes later', () => {
    const { id, leader, start, run } = withOneUnsaved()
    leader().raft.changeMembership({ remove: [id] })
    run(2_000)
    expect(leader().formerCode()).toMatchObject({ members: [] })
    leader().raft.changeMembership({ add: ['n4'] })
    run(500)
    expect(leader().formerCode()).toMatchObject({ members: [] })
    const joined = start('n4', { version: 2, storage: memoryStorage([], { incarnation: '4'.repeat(32) }) })
    run(3_000)
    expect(joined.getState()).toEqual({ counter: 300 })
  })

  it.each([
    ['deleted', { version: 2 }, 'Its code lacks migrations[2]'],
    ['changed', withMigration(() => ({ counter: 7 })), 'Its migrations[2] gives another one'],
  ])('that is %s too early stops the member that needs it, and loses nothing', (_, code, problem) => {
    const { id, start, crash, run, counters } = withOneUnsaved()
    const { stopped$ } = start(id, code)
    run(2_000)
    expect(last(stopped$)).toMatchObject({ message: expect.stringContaining(problem) })
    crash(id)
    start(id, mended)
    run(2_000)
    expect(counters()).toEqual([300, 300, 300])
  })
})

describe('the code in the logs', () => {
  const saved = (since: number, member: string) => ({ _tag: 'Saved', since, member, members: ['n1', 'n2'] }) as const
  const half = applySaved(ofFormerFormat(5, 2), saved(5, 'n1'))

  it('keeps what a member still needs when another migration comes, and takes no late report for that one', () => {
    expect(applySaved(withMigrations(half, 9, [3]), saved(5, 'n2'))).toEqual({ since: 9, versions: [2, 3], reducers: true, saved: [] })
  })

  it('forgets what no member needs', () => {
    expect(withMigrations(applySaved(half, saved(5, 'n2')), 9, [3])).toEqual({ since: 9, versions: [3], reducers: false, saved: [] })
  })
})
