import { describe, expect, it } from '@jest/globals'
import type { Observable } from 'rxjs'
import type { Server } from '../../src/raft/state/server.js'
import { noMembers } from '../../src/raft/state/configuration.js'
import { printConfiguration } from '../../src/raft/print.js'
import { memoryNetwork } from '../../streams/network/memory/memoryNetwork.js'
import { createRaft, type Raft } from '../../streams/server/createRaft.js'
import { type Membership, membershipRequest, type ServerToAdd } from '../../streams/server/contract/membershipRequest.js'
import { MembershipError, type MembershipStage } from '../../streams/sinks/membershipProgress.js'
import { memoryStorage, type MemoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../streams/wire/codec.js'
import { seededRandom } from '../virtualTime.js'
import { progressOf } from '../progress.js'

const disk = (digit: number): string => String(digit).repeat(32)

/** Servers n1, n2 and n3, with named disks, in virtual time. Others may start and join. */
const cluster = () => {
  const scheduler = new VirtualScheduler()
  const random = seededRandom(1)
  const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 5 } })
  const servers = new Map<string, Raft<string, undefined>>()
  const states = new Map<string, Server>()
  const start = (id: string, storage: MemoryStorage): Raft<string, undefined> => {
    servers.get(id)?.kill()
    const server = createRaft<string>({
      id,
      network: network.join(id),
      storage,
      codec: utf8,
      scheduler,
      random,
      snapshots: {},
      maxSnapshotChunkBytes: 100,
      catchUpTimeoutMs: 5_000,
    })
    servers.set(id, server)
    server.state$.subscribe((state) => states.set(id, state))
    server.start()
    return server
  }
  const first = ['n1', 'n2', 'n3']
  first.forEach((id, i) => start(id, memoryStorage(first, { incarnation: disk(i + 1) })))
  const run = (ms = 3_000): void => scheduler.runUntil(scheduler.now() + ms)
  run()
  const leader = (): Raft<string, undefined> => servers.get([...states.values()].find(({ role }) => role._tag === 'Leader')?.id ?? '')!
  const follower = (): Raft<string, undefined> => servers.get([...states.values()].find(({ role }) => role._tag === 'Follower')!.id)!
  const stop = (id: string): void => {
    servers.get(id)!.kill()
    states.delete(id)
  }
  return { network, start, stop, run, leader, follower, states }
}
/** The disk of a new server, which knows no members. */
const joining = (digit: number): MemoryStorage => memoryStorage(noMembers, { incarnation: disk(digit) })

/** The stages, each in a word. Several `CatchingUp` in a row appear once. */
const reported = (progress: Observable<MembershipStage>): ReadonlyArray<string> => {
  const words: string[] = []
  progressOf(progress).subscribe({
    next: (stage) => {
      const word =
        stage._tag === 'Committed' || stage._tag === 'Joint' ? `${stage._tag} ${printConfiguration(stage.configuration)}` : stage._tag
      if (words.at(-1) !== word) words.push(word)
    },
    complete: () => words.push('|'),
  })
  return words
}

describe('a server that is removed', () => {
  const noticesOf = (server: Raft<string, undefined>): ReadonlyArray<string> => {
    const reasons: string[] = []
    server.rejected$.subscribe(({ kind, reason }) => kind === 'removed' && reasons.push(reason))
    return reasons
  }

  it.each(['a voter', 'a learner'])('is told once as %s, and can be added again', (role) => {
    const { start, run, leader, follower } = cluster()
    const [gone, stays] = [noticesOf(start('n4', joining(4))), noticesOf(follower())]
    for (const change of [{ add: ['n4'] }, ...(role === 'a learner' ? [{ demote: ['n4'] }] : [])]) {
      leader().changeMembership(change)
      run()
    }
    expect(gone).toEqual([])
    for (const times of [1, 2]) {
      leader().changeMembership({ remove: ['n4'] })
      run()
      expect(gone).toEqual(Array(times).fill(expect.stringContaining('n4 was removed from the cluster')))
      const again = reported(leader().changeMembership({ add: ['n4'] }))
      run()
      expect(again.at(-2)).toBe('Committed n1 n2 n3 n4')
    }
    expect([gone.length, stays]).toEqual([2, []])
  })

  it('is told when it returns, if it was down', () => {
    const { start, stop, run, leader } = cluster()
    const disk = joining(4)
    start('n4', disk)
    leader().changeMembership({ add: ['n4'] })
    run()
    stop('n4')
    leader().changeMembership({ remove: ['n4'] })
    run()
    const notices = noticesOf(start('n4', disk))
    run()
    expect(notices).toHaveLength(1)
  })
})

describe('changeMembership', () => {
  it('waits for another change that comes while the newcomer catches up, such as a new version of the cluster', () => {
    const { start, run, leader } = cluster()
    start('n4', joining(4))
    const peerAddress = { host: '10.0.0.1', port: 7501 }
    const progress = leader().changeMembership({ add: ['n4'] })
    const others: ReadonlyArray<string>[] = []
    progress.subscribe(({ _tag }) => {
      if (_tag === 'CatchingUp') others.push(reported(leader().changeMembership({ move: [{ id: 'n1', peerAddress }] })))
    })
    const words = reported(progress)
    run()
    expect(words.slice(-2)).toEqual(['Committed n1 n2 n3 n4', '|'])
    expect(others.flat()).toContain('Committed n1 n2 n3 +n4')
  })

  it('adds a server as a learner, lets it catch up, and then it votes', () => {
    const { start, run, leader, states } = cluster()
    for (let i = 0; i < 100; i++) leader().propose(`word ${i}`)
    start('n4', joining(4))
    const words = reported(leader().changeMembership({ add: ['n4'] }))
    run()
    expect(words).toEqual(['Added', 'CatchingUp', 'CaughtUp', 'Committed n1 n2 n3 n4', '|'])
    expect(states.get('n4')!.log.configuration).toMatchObject({
      voters: [{ id: 'n1' }, { id: 'n2' }, { id: 'n3' }, { id: 'n4', incarnation: disk(4) }],
    })
    expect(states.get('n4')!.lastApplied).toBe(states.get('n1')!.lastApplied)
  })

  it('replaces two servers at once, jointly', () => {
    const { start, run, leader } = cluster()
    start('n4', joining(4))
    start('n5', joining(5))
    const others = ['n1', 'n2', 'n3'].filter((id) => id !== leader().id)
    const words = reported(leader().changeMembership({ add: ['n4', 'n5'], remove: others }))
    run()
    const { id } = leader()
    const learners = 'n1 n2 n3 +n4 +n5'
    expect(words).toEqual(['Added', 'CatchingUp', 'CaughtUp', `Joint ${learners} → ${id} n4 n5`, `Committed ${id} n4 n5`, '|'])
  })

  it('a learner stays a learner', () => {
    const { start, run, leader } = cluster()
    start('n4', joining(4))
    const words = reported(leader().changeMembership({ add: [{ id: 'n4', learner: true }] }))
    run()
    expect(words).toEqual(['Added', 'Committed n1 n2 n3 +n4', '|'])
  })

  it('a leader that removes itself is followed by another, long before an election timeout', () => {
    const { run, leader } = cluster()
    const { id } = leader()
    const words = reported(leader().changeMembership({ remove: [id] }))
    run(100)
    expect(words).toEqual([`Committed ${['n1', 'n2', 'n3'].filter((it) => it !== id).join(' ')}`, '|'])
    expect(leader().id).not.toBe(id)
  })

  it('the same name with an empty disk: its learner begins again, and votes when it has caught up', () => {
    const { start, stop, run, leader, states } = cluster()
    leader().propose('word')
    run()
    const lost = ['n1', 'n2', 'n3'].find((id) => id !== leader().id)!
    stop(lost)
    start(lost, joining(9))
    const words = reported(leader().changeMembership({ remove: [lost], add: [lost] }))
    run()
    expect(words).toEqual(['Added', 'CatchingUp', 'CaughtUp', 'Committed n1 n2 n3', '|'])
    expect(states.get(lost)!.log.configuration).toMatchObject({ voters: expect.arrayContaining([{ id: lost, incarnation: disk(9) }]) })
  })

  it('gives up after catchUpTimeoutMs if a new server receives nothing; it stays a learner', () => {
    const { run, leader } = cluster()
    const words = reported(leader().changeMembership({ add: ['n4'] }))
    run(4_900)
    expect(words).toEqual(['Added', 'CatchingUp'])
    run(200)
    expect(words).toEqual(['Added', 'CatchingUp', 'NotCaughtUp', '|'])
  })

  it('names the learner when it gives up, also if the request names a voter that is behind', async () => {
    const { run, leader, follower, stop } = cluster()
    const { id } = follower()
    leader().changeMembership({ add: [{ id: 'n4', learner: true }] })
    stop(id)
    run()
    const change = leader().changeMembership({ promote: [id, 'n4'] })
    run(6_000)
    await expect(change.result()).rejects.toMatchObject({ reason: { _tag: 'NotCaughtUp', id: 'n4' } })
  })

  it('waits for a snapshot that takes longer than catchUpTimeoutMs, and reports its progress once a second', () => {
    const { start, run, leader, states } = cluster()
    leader().propose('word')
    run()
    leader().snapshot(states.get(leader().id)!.lastApplied, new Uint8Array(150_000))
    start('n4', joining(4))
    const stages: MembershipStage[] = []
    leader()
      .changeMembership({ add: ['n4'] })
      .subscribe((stage) => stages.push(stage))
    run(5_000)
    const { role } = states.get(leader().id)!
    expect(role._tag === 'Leader' && role.followers.at(-1)!.silentHeartbeats).toBeLessThan(2)
    run(10_000)
    expect(stages.at(-1)).toMatchObject({ _tag: 'Committed' })
    const sizes = stages.flatMap((stage) => (stage._tag === 'CatchingUp' ? (stage.snapshot?.size ?? []) : []))
    expect(new Set(sizes)).toEqual(new Set([150_000]))
    expect(sizes.length).toBeGreaterThan(5)
    expect(sizes.length).toBeLessThan(15)
  })

  it('a change that the leader could not commit is indeterminate', () => {
    const { network, run, leader } = cluster()
    const words = reported(leader().changeMembership({ remove: [['n1', 'n2', 'n3'].find((id) => id !== leader().id)!] }))
    network.isolate(leader().id)
    run()
    expect(words).toEqual(['Indeterminate', '|'])
  })

  it('is refused by all other servers, which name the leader', async () => {
    const { leader, follower } = cluster()
    const result = follower()
      .changeMembership({ remove: ['n1'] })
      .result()
    await expect(result).rejects.toThrow(`Not the leader: ask ${leader().id} to change the members.`)
    await expect(result).rejects.toBeInstanceOf(MembershipError)
  })

  it('a late subscriber gets all its stages', async () => {
    const { run, leader } = cluster()
    const progress = leader().changeMembership({ demote: [['n1', 'n2', 'n3'].find((id) => id !== leader().id)!] })
    run()
    const again = reported(progress)
    expect(again).toEqual(reported(progress))
    expect(printConfiguration(await progress.result())).toMatch(/^n\d n\d \+n\d$/)
  })

  it('configuration$ has the latest one, committed or not', () => {
    const { run, leader } = cluster()
    const seen: string[] = []
    leader().configuration$.subscribe((configuration) => seen.push(printConfiguration(configuration)))
    leader().changeMembership({ add: [{ id: 'n4', learner: true }] })
    run(1)
    expect(seen).toEqual(['n1 n2 n3', 'n1 n2 n3 +n4'])
  })

  it.each([
    ['a stranger', 'n4', 'NoMember'],
    ['a voter', 'n2', 'NoLearner'],
  ])('to promote %s is refused, and no server is said to catch up', (_, id, why) => {
    const { leader, run } = cluster()
    const stages: unknown[] = []
    leader()
      .changeMembership({ promote: [id] })
      .progress$.subscribe((stage) => stages.push(stage))
    run()
    expect(stages).toEqual([{ _tag: 'InvalidChange', why, id }])
  })

  it('a server to add keeps only the fields that have a value', () => {
    const given = { id: 'n4', learner: true, peerAddress: undefined, more: undefined } as unknown as ServerToAdd
    expect(membershipRequest({ add: ['n5', given] }).add).toEqual([{ id: 'n5' }, { id: 'n4', learner: true }])
  })

  it.each<[Membership, string]>([
    ['n4' as Membership, 'membership: must be an object'],
    [null as unknown as Membership, 'membership: must be an object'],
    [{ add: [{ id: 'n4', more: 1 } as ServerToAdd] }, 'membership.add.more: is not an option'],
    [{ add: ['N4'] }, 'membership.add: names must match [a-z0-9][a-z0-9._-]{0,63}, not "N4"'],
    [{ remove: [7 as unknown as string] }, 'membership.remove: names must match [a-z0-9][a-z0-9._-]{0,63}, not 7'],
    [{ promote: 'n4' as unknown as string[] }, 'membership.promote: must be a list'],
    [{ add: [{ id: 'n4', learner: 1 as unknown as boolean }] }, 'membership.add: n4: learner cannot be 1'],
    [{ add: [{ id: 'n4', incarnation: 'x' }] }, 'membership.add: n4: incarnation cannot be "x"'],
    [{ add: [{ id: 'n4', peerAddress: { host: 'h', port: 0 } }] }, 'membership.add: n4: peerAddress cannot be {"host":"h","port":0}'],
  ])('%j is not a valid change', (membership, sentence) => {
    const { leader } = cluster()
    expect(() => leader().changeMembership(membership)).toThrow(sentence)
  })
})
