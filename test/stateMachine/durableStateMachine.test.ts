import { describe, expect, it } from '@jest/globals'
import { EMPTY, of } from 'rxjs'
import { logIndex, term } from '../../src/raft/ids.js'
import type { AppliedCommand, DurableStateMachine } from '../../streams/stateMachine/durableStateMachine.js'
import { realClock } from '../../streams/base/time/clock.js'
import type { MemoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { cluster, now, seen, type Server, story } from '../server/cluster.js'
import { failOnUnhandledErrors } from '../server/ends.js'

failOnUnhandledErrors()

/** What a state machine has on disk: all commands, in one text. */
interface Disk {
  text: string
  applied: AppliedCommand | null
}

/** Appends each command to a text on `disk`, and answers with the length of the text. */
const appending = (disk: Disk, given: string[] = []): DurableStateMachine<string, string> => ({
  open: () =>
    of({
      applied: () => disk.applied,
      apply: (commands) => {
        const answers = commands.map(({ index, term, command }) => {
          given.push(command)
          Object.assign(disk, { text: disk.text + command, applied: { index, term } })
          return String(disk.text.length)
        })
        return of(answers)
      },
      sync: () => EMPTY,
      read: () => Array.from(JSON.stringify(disk), (letter) => new TextEncoder().encode(letter)),
      replace: async (pieces) => {
        let json = ''
        for await (const piece of pieces) json += new TextDecoder().decode(piece)
        Object.assign(disk, JSON.parse(json))
      },
    }),
})

const servers = (ids: ReadonlyArray<string>) => {
  const disks = new Map<MemoryStorage, Disk>()
  const given: string[] = []
  const it = cluster({
    ids,
    server: ({ disk }) => {
      if (!disks.has(disk)) disks.set(disk, { text: '', applied: null })
      return { stateMachine: appending(disks.get(disk)!, given), snapshots: { everyEntries: 3 }, maxSnapshotChunkBytes: 7 }
    },
  })
  /** Moves the virtual time, with space for the promises of the pieces. */
  const run = async (ms: number): Promise<void> => {
    for (let at = 0; at < ms; at += 5) {
      it.run(5)
      await new Promise<void>((resolve) => void realClock.schedule(() => resolve()))
    }
  }
  const write = async (server: Server, text: string): Promise<void> => {
    for (const letter of text) {
      const reported = story(server.propose(letter))
      await run(50)
      expect(reported.at(-2)).toMatch(/^Applied/)
    }
  }
  return { ...it, given, run, write, stateOf: (id: string) => disks.get(it.disks.get(id)!)! }
}
const baseOf = (server: Server): number => now(server.state$)!.log.base.index

describe('a state machine that keeps its state on disk', () => {
  it('goes on where it was, and the log keeps a part of the commands before', async () => {
    const { elect, write, run, create, given, stateOf } = servers(['n1'])
    const { leader } = elect()
    await write(leader, 'abcdefghij')
    // Entry 1 is of the leader. A snapshot comes after six entries, and leaves three.
    expect(baseOf(leader)).toBe(6)
    leader.kill()
    const again = create('n1')
    again.start()
    await run(1_000)
    await write(again, 'k')
    expect(given.join('')).toBe('abcdefghijk')
    expect(stateOf('n1').text).toBe('abcdefghijk')
  })

  it('is given to a follower that was away for too long, in pieces, and the follower goes on from there', async () => {
    const { elect, write, run, create, stateOf } = servers(['n1', 'n2', 'n3'])
    const { leader, followers } = elect()
    await write(leader, 'ab')
    followers[0]!.kill()
    await write(leader, 'cdefghijklmnop')
    const back = create(followers[0]!.id)
    const restored = seen(back.restored$, ({ index }) => index)
    back.start()
    await run(2_000)
    expect(restored).toHaveLength(1)
    await write(leader, 'q')
    await run(200)
    expect(stateOf(back.id).text).toBe('abcdefghijklmnopq')
    expect(now(back.state$)!.lastApplied).toBe(now(leader.state$)!.lastApplied)
  })

  it.each([
    {
      what: 'older than the log',
      change: { text: '', applied: null },
      message: /^The state ends with command 0, and the log begins after 6/,
    },
    { what: 'of another log', change: { applied: { index: logIndex(11), term: term(9) } }, message: /another command 11 than the log/ },
  ])('stops its server with a sentence if it is $what', async ({ change, message }) => {
    const { elect, write, run, create, stateOf } = servers(['n1'])
    const { leader } = elect()
    await write(leader, 'abcdefghij')
    leader.kill()
    Object.assign(stateOf('n1'), change)
    const again = create('n1')
    const stopped = seen(again.stopped$)
    again.start()
    await run(1_000)
    expect(stopped[0]).toMatchObject({ _tag: 'StateMachineFailed', message: expect.stringMatching(message) })
  })
})
