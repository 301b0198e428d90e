import { ok } from 'node:assert/strict'
import { NEVER, tap, timer } from 'rxjs'
import { present } from '../../../../streams/base/rx/present.js'
import { slice, type Tick } from '../../../../streams/store.js'
import type { SimulatedApp } from '../../../../streams/products/store/simulate/application.js'

/* An application with a singleton, a schedule of each kind and one that moves, whose runs check each other. */

const visits = slice({ name: 'visits', initial: 0, reducers: (reducer) => ({ made: reducer((count) => count + 1) }) })
const slices = { visits }
const everyMs = 1_000

export const jobsOf = () => (): SimulatedApp<typeof slices> => {
  const begun = new Set<string>()
  /** The planned times of `atLeastOnce` whose runs came to their end. */
  const ended = new Set<number>()
  const holders: { readonly term: number; readonly token: number }[] = []
  let lastVisitAt = 0

  const run = (runs: string, { at, isRepeat }: Tick) => {
    const mayRepeat = runs === 'atLeastOnce' && isRepeat
    ok(mayRepeat || !begun.has(`${runs} ${at}`), `The tick ${at} of ${runs} was claimed twice.`)
    begun.add(`${runs} ${at}`)
    return timer(Math.floor(Math.random() * 700)).pipe(tap(() => runs === 'atLeastOnce' && ended.add(at)))
  }
  const hold = (term: number, token: number) => {
    const other = holders.find((one) => (one.term <= term ? one.token >= token : one.token <= token))
    ok(other === undefined, `Term ${term} has the token ${token}, and term ${other?.term} has ${other?.token}.`)
    holders.push({ term, token })
    return NEVER
  }
  const plans: { readonly everyMs: number; readonly deployedAt: number }[] = []
  /** Each start of a replica brings another plan, so the replicas have different plans at once. */
  const movedPlan = () => {
    const plan = { everyMs: everyMs + plans.length }
    plans.push({ ...plan, deployedAt: Date.now() })
    return plan
  }
  const runMoved = (tick: Tick) => {
    const wasPlanned = plans.some((plan) => tick.at % plan.everyMs === 0 && tick.at > plan.deployedAt)
    ok(wasPlanned, `The tick ${tick.at} ran, although its plan was deployed later.`)
    return run('moved', tick)
  }
  return {
    slices,
    replica: (store) => [
      ...(['atMostOnce', 'atLeastOnce'] as const).map((runs) =>
        store.schedule(runs, { everyMs, runs, missed: 'all' }, (tick) => run(runs, tick)),
      ),
      store.schedule('moved', movedPlan(), runMoved),
      store.singleton('hold', ({ token }) => hold(present(store.raft.state$)!.currentTerm, token)),
    ],
    users: { ann: ({ dispatch }) => ((lastVisitAt = Date.now()), dispatch(visits.made()).result()) },
    // No tick of `atLeastOnce` is missing.
    eventually: () => Math.max(...ended) > lastVisitAt && ended.size === (Math.max(...ended) - Math.min(...ended)) / everyMs + 1,
  }
}
