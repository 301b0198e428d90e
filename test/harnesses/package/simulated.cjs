/** An application with a timer, a clock and random numbers, in `simulateStore`. It fails if the runner gets in the way. */
exports.simulated = async ({ slice }, { simulateStore }, serve) => {
  const counter = slice({ name: 'counter', initial: 0, reducers: (reducer) => ({ raised: reducer((sum) => sum + 1) }) })
  const ann = async ({ dispatch }) => {
    await new Promise((resolve) => setTimeout(resolve, 60_000 + Math.random() * 1_000))
    console.log(new Date().toISOString(), crypto.randomUUID())
    await dispatch(counter.raised(), { signal: AbortSignal.timeout(5_000) }).result()
  }
  const app = () => ({ slices: { counter }, serve, users: { ann }, eventually: (state) => state.counter === 1 })
  await simulateStore(1, app, { faults: ['crash'], durationMs: 2_000 })
}
