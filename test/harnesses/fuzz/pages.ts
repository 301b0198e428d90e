import { setTimeout as pause } from 'node:timers/promises'
import { seeded } from '../../../streams/testing/random.js'
import { counter, todos } from '../../products/store/cluster.js'
import { servedCluster } from '../../products/store/serve/cluster.js'
import { hello, stranger } from '../../products/store/serve/sockets.js'
import { mangledJson, oneOf } from './values.js'

const register = { _tag: 'Propose', isRetry: false, proof: null, entry: { _tag: 'Register' } }
const comingBack = { ...hello, token: 'a', session: 3, has: { history: 'a', place: { index: 2, term: 1 } } }
const commands = [counter.added(1), todos.added({ id: 'a', text: 'milk' }), { type: 'tally/counted', payload: { page: 'a', n: 1 } }]

/**
 * Connects `count` pages that say wrong things, while their server starts, serves and stops. Gives the bugs that it
 * reported, and its reason if it stopped by itself.
 */
export const fuzzPages = async (seed: number, count: number): Promise<ReadonlyArray<string>> => {
  const random = seeded(seed)
  const findings = new Set<string>()
  const cluster = servedCluster(['n1'], { onTrouble: (trouble) => void findings.add(trouble) })
  const { store, url } = await cluster.start('n1')
  store.raft.stopped$.subscribe((why) => 'message' in why && findings.add(why.message))
  const visit = async (): Promise<void> => {
    const page = await stranger(url)
    const answer = (tag: string) => Promise.race([page.next(tag), page.closed.then(() => null), pause(1_000, null, { ref: false })])
    const say = (message: unknown) => page.socket.readyState === page.socket.OPEN && page.say(message)
    say(random() < 0.4 ? mangledJson(comingBack, random) : hello)
    await answer('Welcome')
    say(random() < 0.1 ? mangledJson(register, random) : register)
    const { session, proof } = ((await answer('Answer'))?.['result'] ?? {}) as Readonly<Record<string, unknown>>
    for (let serial = 0; serial < 3; serial++) {
      const entry = { _tag: 'Reduce', session: session ?? 1, serial, commands: [oneOf(commands, random)] }
      say(mangledJson({ _tag: 'Propose', isRetry: false, proof: proof ?? null, entry }, random))
      await answer('Answer')
    }
    page.socket.terminate()
  }
  let left = count
  const visitor = async (): Promise<void> => {
    while (left-- > 0) {
      if (left === 8) store.close()
      await visit()
    }
  }
  await Promise.all(Array.from({ length: 16 }, visitor))
  cluster.lifetime.unsubscribe()
  return [...findings]
}
