import { describe, expect, it } from '@jest/globals'
import { beginCall, type KeyedCallState, type CallEvent, type Finding, stepCall } from '../../../src/scan/keys/call.js'
import { seededRandom } from '../../virtualTime.js'

/** `Applied` has the index of the entry whose result the caller gets. */
type Ending = { _tag: 'Applied'; index: number } | { _tag: 'Refused' | 'Indeterminate' }
const refused: Ending = { _tag: 'Refused' }
const indeterminate: Ending = { _tag: 'Indeterminate' }

interface Caller {
  key: string
  begunAt: number
  termOfWork: number | null
  state: KeyedCallState<Ending>
  endings: Ending[]
  crashed: number
}
interface Attempt {
  caller: Caller
  since: number
  isInquiry: boolean
  /** False once its server has stopped waiting for it. The network may still deliver it. */
  isAwaited: boolean
}
interface Entry {
  term: number
  at: number
  add?: { caller: Caller; expiresAt: number }
}

const keepMs = 40

/** One server's calls, and a cluster as a plain log. The server may be far behind that log, as after a restart. */
const play = (seed: number) => {
  const random = seededRandom(seed)
  const pick = <T>(all: ReadonlyArray<T>) => all[Math.floor(random() * all.length)]
  const log: Entry[] = [{ term: 1, at: 0 }]
  const callers: Caller[] = []
  let attempts: Attempt[] = []
  let [term, now, applied, leads] = [1, 0, 0, true]
  const open = () => callers.filter(({ state }) => state._tag !== 'Ended')
  const context = () => ({ logTime: log[applied]!.at, term, leads, indeterminate })

  const perform = (caller: Caller, [state, effects]: ReturnType<typeof stepCall<Ending>>) => {
    caller.state = state
    for (const effect of effects)
      if (effect._tag === 'End') caller.endings.push(effect.ending)
      else attempts.push({ ...effect, caller, isAwaited: true })
  }
  const tell = (caller: Caller, event: CallEvent<Ending>) => perform(caller, stepCall(caller.state, event, context()))
  const answer = (attempt: Attempt, finding: Finding, ending: Ending) => {
    if (attempt.isAwaited) tell(attempt.caller, { _tag: 'Attempted', finding, ending })
    attempt.isAwaited = false
  }
  const applyNext = () => {
    const index = ++applied
    const { add, term: of } = log[index]!
    const entry = add && { index, term: of, expiresAt: add.expiresAt, ending: (): Ending => ({ _tag: 'Applied', index }) }
    for (const caller of open()) if (entry && add.caller.key === caller.key) tell(caller, { _tag: 'Witnessed', entry })
  }
  const judge = ({ caller, since, isInquiry }: Attempt): [Finding, Ending] => {
    const first = log.findIndex(({ add }) => add?.caller.key === caller.key && add.expiresAt > now)
    const index = log.push({ term, at: now }) - 1
    if (first !== -1) return [{ _tag: 'Repeat' }, { _tag: 'Applied', index: first }]
    if (now >= since + keepMs) return [{ _tag: 'Late' }, refused]
    if (isInquiry) return [{ _tag: 'UnknownKey' }, refused]
    log[index]!.add = { caller, expiresAt: now + keepMs }
    return [{ _tag: 'Decided' }, { _tag: 'Applied', index }]
  }
  /** A message reaches only the leader to which it was sent. */
  const failOver = () => {
    term++
    leads = random() < 0.5
    for (const attempt of attempts.splice(0)) answer(attempt, { _tag: 'Unanswered' }, indeterminate)
  }
  const withAttempt = (act: (attempt: Attempt) => void) => () => {
    const attempt = pick(attempts)
    attempts = attempts.filter((other) => other !== attempt)
    if (attempt) act(attempt)
  }

  const call = () => {
    const termOfWork = leads && random() < 0.3 ? term : null
    const step = beginCall(termOfWork, context())
    callers.push({ key: pick(['a', 'b'])!, begunAt: now, termOfWork, state: step[0], endings: [], crashed: 0 })
    perform(callers.at(-1)!, step)
  }
  const deliver = withAttempt((attempt) => {
    const [finding, ending] = judge(attempt)
    if (random() < 0.4) return answer(attempt, { _tag: 'Appended', place: { index: log.length - 1, term } }, indeterminate)
    if (random() < 0.3) return answer(attempt, { _tag: 'Unanswered' }, indeterminate)
    if (random() < 0.3) applied = Math.max(applied, log.length - 2) // A snapshot skips entries.
    while (applied < log.length - 1) applyNext()
    answer(attempt, finding, ending)
  })
  const moves = [
    ...[call, call, call, ...Array<() => void>(8).fill(deliver)],
    withAttempt((attempt) => answer(attempt, { _tag: random() < 0.7 ? 'Deferred' : 'Refused' }, refused)),
    withAttempt((attempt) => {
      attempts.push(attempt) // The network holds it.
      answer(attempt, { _tag: 'Unanswered' }, indeterminate)
    }),
    withAttempt((attempt) => {
      attempts.push(attempt)
      if (!attempt.isAwaited || random() < 0.5) return
      attempt.caller.crashed += Number(!attempt.isInquiry)
      failOver()
    }),
    withAttempt((attempt) => {
      // The next leader lacks this entry.
      answer(attempt, { _tag: 'Appended', place: { index: log.length, term } }, indeterminate)
      failOver()
    }),
    ...Array<() => void>(3).fill(() => open().forEach((caller) => tell(caller, { _tag: 'Woken', mayLeave: random() < 0.8 }))),
    ...Array<() => void>(4).fill(() => applied < log.length - 1 && applyNext()),
    () => log.push({ term, at: (now += Math.floor(keepMs * random() ** 2)) }),
    () => {
      if (random() > 0.3) return
      for (const caller of open()) tell(caller, { _tag: 'GivenUp' })
      applied = Math.max(0, applied - Math.floor(12 * random())) // A restart replays the log.
    },
  ]
  for (let i = 0; i < 300; i++) pick(moves)!()
  for (const caller of open()) tell(caller, { _tag: 'GivenUp' })
  for (const attempt of attempts) judge(attempt)
  return { log, callers }
}

describe('a call with a key, under failovers, restarts and expiries', () => {
  const calls = Array.from({ length: 300 }, (_, seed) => play(seed + 1)).flatMap(({ log, callers }, i) =>
    callers.map((caller) => ({ ...caller, seed: i + 1, log, own: log.filter(({ add }) => add?.caller === caller) })),
  )
  const seedsWhere = (isWrong: (call: (typeof calls)[number]) => boolean) => calls.filter(isWrong).map(({ seed }) => seed)

  it('ends once, and in each way', () => {
    expect(seedsWhere(({ endings }) => endings.length !== 1)).toEqual([])
    for (const tag of ['Applied', 'Refused', 'Indeterminate'])
      expect(calls.filter(({ endings }) => endings[0]?._tag === tag).length).toBeGreaterThan(100)
  })

  it('applies at most once, and never after a refusal', () => {
    expect(seedsWhere(({ own, endings }) => own.length > (endings[0]?._tag === 'Refused' ? 0 : 1))).toEqual([])
  })

  it('takes only an outcome that the table has held since the call began', () => {
    const isWrong = ({ endings: [ending], log, key, begunAt }: (typeof calls)[number]) => {
      const add = ending?._tag === 'Applied' ? log[ending.index]!.add : null
      return add !== null && (add?.caller.key !== key || add.expiresAt <= begunAt)
    }
    expect(seedsWhere(isWrong)).toEqual([])
  })

  it('takes the outcome of its own entry without asking a leader', () => {
    const context = { logTime: 0, term: 1, leads: false, indeterminate }
    const [place, ending] = [{ index: 5, term: 1 }, (): Ending => ({ _tag: 'Applied', index: 5 })]
    const [call] = stepCall(
      beginCall(null, context)[0],
      { _tag: 'Attempted', finding: { _tag: 'Appended', place }, ending: refused },
      context,
    )
    const effectsAt = (term: number) => stepCall(call, { _tag: 'Witnessed', entry: { index: 5, term, expiresAt: 9, ending } }, context)[1]
    expect([effectsAt(1), effectsAt(2)]).toEqual([[{ _tag: 'End', ending: ending() }], []])
  })

  it('prefers a witnessed entry to the answer of the table, unless a snapshot may hide a later entry with the key', () => {
    const [whole, quoted] = [5, 6].map((index): Ending => ({ _tag: 'Applied', index })) as [Ending, Ending]
    const events: CallEvent<Ending>[] = [
      { _tag: 'Attempted', finding: { _tag: 'Unanswered' }, ending: indeterminate },
      { _tag: 'Witnessed', entry: { index: 5, term: 1, expiresAt: 9, ending: () => whole } },
      { _tag: 'Woken', mayLeave: true },
      { _tag: 'Attempted', finding: { _tag: 'Repeat' }, ending: quoted },
    ]
    const effectsAt = (logTime: number) => {
      const context = { logTime, term: 1, leads: false, indeterminate }
      return events.reduce<ReturnType<typeof stepCall<Ending>>>(
        ([call], event) => stepCall(call, event, context),
        beginCall(null, context),
      )[1]
    }
    expect([8, 9].map(effectsAt)).toEqual([whole, quoted].map((ending) => [{ _tag: 'End', ending }]))
  })

  it('crashes at most one leader', () => {
    expect(seedsWhere(({ crashed }) => crashed > 1)).toEqual([])
  })

  it('stays in the term of its work', () => {
    expect(seedsWhere(({ own, termOfWork }) => termOfWork !== null && own.some(({ term }) => term !== termOfWork))).toEqual([])
  })
})
