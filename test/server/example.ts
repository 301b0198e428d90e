import { createRaft, json, logIndex, memoryNetwork, memoryStorage, type StateMachine } from 'rxraft'
import { map, of } from 'rxjs'

const codec = json<number>()
let sum = { index: logIndex(0), result: 0 }

const stateMachine: StateMachine<number, number> = (apply$, snapshot) => {
  if (snapshot !== null) sum = { index: snapshot.index, result: codec.decode(snapshot.data) }
  return apply$.pipe(
    map(({ index, command }) => {
      sum = { index, result: sum.result + command }
      return sum
    }),
  )
}

export const server = createRaft({
  id: 'n1',
  network: memoryNetwork().join('n1'),
  storage: memoryStorage(['n1']),
  codec,
  stateMachine,
  snapshots: {
    take: () => of({ index: sum.index, data: codec.encode(sum.result) }),
    everyEntries: 100,
  },
})
server.start()
