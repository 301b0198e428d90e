import { describe, expect, it } from '@jest/globals'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { TransferError, transferSentence } from '../../streams/sinks/leadershipTransfer.js'
import type { TransferEvent, TransferFailure } from '../../streams/sinks/leadershipTransfer.js'
import { nodeId, term } from '../../src/raft/ids.js'
import { alone, cluster, leading, now, seen, story } from './cluster.js'

const tagOf = ({ _tag }: TransferEvent) => _tag
const electionTimeoutMs = { min: 300, max: 600 }

describe('transferLeadership', () => {
  it('ends in far less than an election timeout, and nothing is lost', () => {
    const { elect, run, scheduler, servers } = cluster()
    const { leader, followers } = elect()
    const to = followers[1]!
    const before = story(leader.propose('before'))
    run(0)
    const began = scheduler.now()
    const reported = seen(leader.transferLeadership(to.id), tagOf)
    const meanwhile = story(leader.propose('meanwhile'))
    while (now(to.role$) !== 'Leader') run(1)
    expect(scheduler.now() - began).toBeLessThan(electionTimeoutMs.min / 4)
    run(100)
    expect(reported).toEqual(['Started', 'Transferred', '|'])
    expect(meanwhile).toEqual([`Transferring ${to.id}`, '|'])
    expect(before.at(-2)).toMatch(/^Applied \d+ BEFORE$/)
    const after = story(to.propose('after'))
    run(100)
    expect(after.at(-2)).toMatch(/^Applied \d+ AFTER$/)
    expect(servers.map((server) => now(server.leader$))).toEqual([to.id, to.id, to.id])
  })

  it('acts at the call, once, and replays its progress', async () => {
    const { elect, run } = cluster()
    const { leader, followers } = elect()
    const transfer = leader.transferLeadership(followers[0]!.id)
    run(200)
    expect([seen(transfer, tagOf), seen(transfer, tagOf)]).toEqual(new Array(2).fill(['Started', 'Transferred', '|']))
    expect(await transfer.result()).toEqual({ leader: followers[0]!.id, term: now(followers[0]!.state$)!.currentTerm })
  })

  it('gives up after the longest election timeout, and the leader takes commands again', async () => {
    const { elect, run, network, scheduler } = cluster({ server: { electionTimeoutMs } })
    const { leader, followers } = elect()
    const to = followers[0]!
    for (const other of [leader, followers[1]!]) network.cut(other.id, to.id)
    const began = scheduler.now()
    const transfer = leader.transferLeadership(to.id)
    run(electionTimeoutMs.max - 1)
    expect(seen(transfer, tagOf)).toEqual(['Started'])
    run(150)
    expect(seen(transfer, tagOf)).toEqual(['Started', 'TimedOut', '|'])
    expect(scheduler.now() - began).toBeLessThan(800)
    await expect(transfer.result()).rejects.toThrow(`${to.id} did not take over in time, and the leader leads on`)
    const proposal = story(leader.propose('again'))
    run(100)
    expect(proposal.at(-2)).toMatch(/^Applied/)
  })

  it('is refused if this server does not lead, and before it runs', () => {
    const { elect, servers } = cluster()
    expect(seen(servers[0]!.transferLeadership())).toEqual([{ _tag: 'NotLeader', leader: null }, '|'])
    const { leader, followers } = elect()
    expect(seen(followers[0]!.transferLeadership())).toEqual([{ _tag: 'NotLeader', leader: leader.id }, '|'])
    expect(seen(leader.transferLeadership(leader.id))).toEqual([{ _tag: 'LeadsAlready' }, '|'])
    expect(seen(alone().lead().transferLeadership())).toEqual([{ _tag: 'NoAnswer', to: null }, '|'])
    expect(() => leader.transferLeadership('No Name')).toThrow(InvalidOption)
  })

  it('is indeterminate if the server is killed meanwhile', () => {
    const { elect } = cluster()
    const { leader } = elect()
    const transfer = leader.transferLeadership()
    leader.kill()
    expect(seen(transfer, tagOf)).toEqual(['Started', 'Indeterminate', '|'])
  })

  it('each early end is a sentence', () => {
    const [n2, T] = [nodeId('n2'), term(2)]
    const failures: ReadonlyArray<TransferFailure> = [
      { _tag: 'NotLeader', leader: null },
      { _tag: 'NotLeader', leader: n2 },
      { _tag: 'Transferring', to: n2 },
      { _tag: 'LeadsAlready' },
      { _tag: 'NotVoter', to: n2 },
      { _tag: 'NoAnswer', to: null },
      { _tag: 'NoAnswer', to: n2 },
      { _tag: 'TimedOut', to: n2 },
      { _tag: 'OtherLeader', leader: n2, term: T },
      { _tag: 'Indeterminate' },
    ]
    const sentences = failures.map(transferSentence)
    expect(new Set(sentences).size).toBe(failures.length)
    for (const sentence of sentences) expect(sentence).toMatch(/^[A-Zn].*\.$/)
    expect(sentences.filter((sentence) => /null|undefined/.test(sentence))).toEqual([])
    expect(new TransferError(failures[3]!).message).toBe('That server leads already.')
  })
})

describe('close() of a leader', () => {
  it('hands over first: another server leads before an election timeout has passed', () => {
    const { elect, run, scheduler } = cluster()
    const { leader, followers } = elect()
    const led = now(leader.state$)!.currentTerm
    const began = scheduler.now()
    const stopped = seen(leader.close(), tagOf as (reason: { readonly _tag: string }) => string)
    while (stopped.length === 0) run(1)
    expect(stopped).toEqual(['Closed', '|'])
    expect(scheduler.now() - began).toBeLessThan(electionTimeoutMs.min / 4)
    expect(now(leading(followers).state$)!.currentTerm).toBe(led + 1)
  })

  it('earlier proposals are applied, and the client gets its answer', () => {
    const { elect, run } = cluster()
    const { leader } = elect()
    const reported = story(leader.propose('last words'))
    run(0)
    const stopped = seen(leader.close())
    while (stopped.length === 0) run(1)
    expect(reported.at(-2)).toMatch(/^Applied \d+ LAST WORDS$/)
  })

  it('waits no longer than the longest election timeout', () => {
    const { elect, run, network, scheduler } = cluster({ server: { electionTimeoutMs } })
    const { leader, followers } = elect()
    for (const { id } of followers) network.cut(leader.id, id)
    const began = scheduler.now()
    const stopped = seen(leader.close())
    run(electionTimeoutMs.max - 1)
    expect(stopped).toEqual([])
    while (stopped.length === 0) run(1)
    expect(scheduler.now() - began).toBeLessThan(electionTimeoutMs.max + 50)
  })

  it('without another voter it closes at once; so does a follower', () => {
    expect(seen(alone().lead().close())).toEqual([{ _tag: 'Closed' }, '|'])
    const { elect } = cluster()
    expect(seen(elect().followers[0]!.close())).toEqual([{ _tag: 'Closed' }, '|'])
  })

  it('a second call changes nothing, and kill() ends it at once', () => {
    const { elect } = cluster()
    const { leader } = elect()
    const stopped = seen(leader.close())
    leader.close()
    expect(stopped).toEqual([])
    leader.kill()
    expect(stopped).toEqual([{ _tag: 'Killed' }, '|'])
  })
})

describe('kill() of a leader', () => {
  it('hands over nothing: the others wait for an election timeout', () => {
    const { elect, run, scheduler } = cluster({ server: { electionTimeoutMs } })
    const { leader, followers } = elect()
    const began = scheduler.now()
    leader.kill()
    while (!followers.some(({ role$ }) => now(role$) === 'Leader')) run(1)
    expect(scheduler.now() - began).toBeGreaterThan(electionTimeoutMs.min / 2)
  })
})
