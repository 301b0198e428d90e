/** Tests as people write them, for jest and vitest, in Node and under jsdom. `timers` is `jest` or `vi`. */
exports.setups = ({ describe, it, expect, beforeEach, afterEach, timers }, { rxraft, stores, testing, rxjs }) => {
  const { createRaft, json, leaderAmong, memoryNetwork, memoryStorage } = rxraft
  const { firstValueFrom, filter } = rxjs
  const ids = ['n1', 'n2', 'n3']
  const text = '\uFEFFGrüße 🌍'
  const notes = stores.slice({ name: 'notes', initial: [], reducers: (reducer) => ({ added: reducer((all) => [...all, text]) }) })
  let running = []

  const startCluster = (create, options, storages = ids.map(() => memoryStorage(ids))) => {
    const network = memoryNetwork()
    const cluster = ids.map((id, i) => create({ id, network: network.join(id), storage: storages[i], ...options }))
    running = cluster
    for (const server of cluster) server.start()
    return cluster
  }
  const closeAll = () => Promise.all(running.splice(0).map((server) => firstValueFrom(server.close())))

  const commitCommand = async () => {
    const servers = startCluster(createRaft, { codec: json() })
    const applied = servers.map(({ apply$ }) => firstValueFrom(apply$))
    await (await firstValueFrom(leaderAmong(servers))).propose({ text }).result()
    for (const { command } of await Promise.all(applied)) expect(command).toEqual({ text })
  }

  const restoreStore = async () => {
    const storages = ids.map(() => memoryStorage(ids))
    const options = { slices: { notes }, snapshots: { everyEntries: 1 } }
    const [store] = startCluster(stores.createStore, options, storages)
    do await store.dispatch(notes.added()).result()
    while (!storages.every((storage) => Buffer.from(storage.storedSnapshot() ?? []).includes(text)))
    await closeAll()
    for (const { state$ } of startCluster(stores.createStore, options, storages))
      expect((await firstValueFrom(state$.pipe(filter((state) => state.notes.length > 0)))).notes[0]).toBe(text)
  }

  const inFakeTime = async (test) => {
    const passed = timers.fn()
    const result = test().finally(passed)
    result.catch(() => undefined)
    for (let s = 0; s < 60 && passed.mock.calls.length === 0; s++) await timers.advanceTimersByTimeAsync(1_000)
    expect(passed).toHaveBeenCalled()
    await result
  }

  const endings = {
    'closed, and then the timers are real': () => {
      void closeAll()
      timers.useRealTimers()
    },
    'closed, and then the timers are cleared': () => {
      void closeAll()
      timers.clearAllTimers()
    },
    'closed when the timers are real again': async () => {
      timers.useRealTimers()
      await closeAll()
    },
  }

  for (const [ending, end] of Object.entries(endings))
    describe(`with fake timers, where servers are ${ending}`, () => {
      beforeEach(() => void ('clock' in setTimeout || timers.useFakeTimers()))
      afterEach(end)
      it('a cluster commits', () => inFakeTime(commitCommand))
      it('a store restarts from its snapshots', () => inFakeTime(restoreStore))
      it('another cluster commits', () => inFakeTime(commitCommand))
    })

  it('a server goes on after fake timers that have dropped its turn', async () => {
    // A single voter: the timers of other servers would wake the clock.
    const server = createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), codec: json() })
    running = [server]
    server.start()
    await firstValueFrom(leaderAmong(running))
    await server.propose(1).result()
    // The clock must rest, so that the next proposal asks the fakes for a turn.
    await new Promise((resolve) => setTimeout(resolve, 20))
    timers.useFakeTimers()
    server.propose(2)
    timers.useRealTimers()
    await server.propose(3).result()
    await closeAll()
  })

  describe.each([
    ['server', createRaft, { codec: json() }, (server) => server.propose({ text })],
    ['store', stores.createStore, { slices: { notes } }, (store) => store.dispatch(notes.added())],
  ])('with fake timers that stand still, a %s closes with a command in flight', (_, create, options, send) => {
    const raftOf = (server) => server.raft ?? server
    const closeBusy = async (server) => {
      send(server)
      expect(await firstValueFrom(server.close())).toEqual({ _tag: 'Closed' })
    }
    beforeEach(() => void timers.useFakeTimers())
    afterEach(endings['closed when the timers are real again'])

    it('alone', async () => {
      const server = create({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), ...options })
      server.start()
      await inFakeTime(() => firstValueFrom(leaderAmong([raftOf(server)])))
      await closeBusy(server)
    })

    it('as a follower', async () => {
      const servers = startCluster(create, options)
      const elected = firstValueFrom(leaderAmong(servers.map(raftOf)))
      await inFakeTime(() => elected)
      const leader = await elected
      await closeBusy(servers.find(({ id }) => id !== leader.id))
    })
  })

  describe('with real timers after that', () => {
    afterEach(closeAll)
    it('a cluster commits', commitCommand)
    it('a store restarts from its snapshots', restoreStore)
  })

  it('marbles pass and fail', () => {
    const diagram = (roles) => `
      cluster     3
      n1 timeout  5ms
      n2 timeout  9ms
      n3 timeout  9ms
      n1 role     ${roles}
    `
    testing.marbles(diagram('f----c-L'))
    expect(() => testing.marbles(diagram('f-------'))).toThrow('f----c-L')
  })
}
