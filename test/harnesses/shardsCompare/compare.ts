import { setTimeout as sleep } from 'node:timers/promises'
import { lastValueFrom, Subscription, takeUntil, timer } from 'rxjs'
import { present } from '../../../streams/base/rx/present.js'
import { seededRandom } from '../../virtualTime.js'
import { clientDoor, commandDoor, type Entrance, httpDoor } from './doors.js'
import { crossesShards, type Operation, operationOf, picker, shardPrefixes } from './operations.js'
import { plainStore, shardedStore } from './stores.js'

/*
 * Sends the same random operations to a store without shards and to one that gets shards meanwhile, through all three
 * doors, while replicas move and machines are killed. The answers must be equal, but for what docs/kv/shards.md lists:
 *
 *  - revisions differ, a merged page names its `parts`, and a watch keeps the order of each key only;
 *  - a transaction over several shards is refused;
 *  - a shard that has no leader deletes the keys of a revoked lease a little later.
 *
 * The seed decides the operations and the faults. The real clock decides how they interleave.
 */

export interface Comparison {
  readonly seed: number
  /** The least number of operations. It goes on until all divides have ended. */
  readonly steps: number
  readonly kills: number
  readonly hasUsers: boolean
}

const waitMs = 60_000
/** An HTTP session has no more serials. */
const maxSteps = 3_000
const watchedPrefixes = ['/', '/b/', '/b/x/']

const textOf = (answer: unknown): string =>
  JSON.stringify(answer ?? null, (name, value: unknown) =>
    /^(revision|(mod|create)Revision|leftMs|parts)$/.test(name) ? undefined : value,
  )

const until = async (holds: () => boolean | Promise<boolean>): Promise<boolean> => {
  for (const end = Date.now() + waitMs; Date.now() < end;) {
    if (await holds()) return true
    await sleep(20)
  }
  return false
}

const doorsOf = (entrance: Entrance) => ({ client: clientDoor(entrance), http: httpDoor(entrance), command: commandDoor(entrance) })
type Doors = ReturnType<typeof doorsOf>

/** The tokens of root, and of a user who may use `/b/` alone. */
const withUsers = async (url: string): Promise<ReadonlyArray<string>> => {
  const post = async (path: string, body: object): Promise<string> => {
    let text = ''
    await until(async () => {
      const response = await fetch(`${url}/v1/${path}`, { method: 'POST', body: JSON.stringify(body) })
      text = await response.text()
      return response.status < 500
    })
    return text
  }
  const password = 'secret'
  for (const name of ['root', 'ann']) await post('auth', { type: 'addUser', name, password })
  await post('auth', { type: 'addRole', name: 'b' })
  await post('auth', { type: 'grantPermission', role: 'b', may: 'readwrite', prefix: '/b/' })
  await post('auth', { type: 'grantRole', user: 'root', role: 'root' })
  await post('auth', { type: 'grantRole', user: 'ann', role: 'b' })
  await post('auth', { type: 'enable' })
  return Promise.all(['root', 'ann'].map(async (name) => (JSON.parse(await post('login', { name, password })) as { token: string }).token))
}

/** Divides, moves and kills. n1 gives the orders, and is not killed. */
const troubling = (store: Awaited<ReturnType<typeof shardedStore>>, { seed, kills }: Comparison, counts: Record<string, number>) => {
  const begun: string[] = []
  const divided: string[] = []
  const count = (kind: string): number => (counts[kind] = (counts[kind] ?? 0) + 1)
  const n1 = store.machine('n1')
  const rearranging = async (pick: ReturnType<typeof picker>): Promise<void> => {
    for (const prefix of shardPrefixes) {
      begun.push(prefix)
      await lastValueFrom(n1.divide(prefix, { signal: AbortSignal.timeout(waitMs) }))
      divided.push(prefix)
      count('divides')
      const { group, wanted } = pick(present(n1.map$)!.groups)
      const moved$ = n1.move({ group, to: pick(store.ids.filter((id) => !wanted.includes(id))) }).pipe(takeUntil(timer(waitMs)))
      // The map refuses a machine that is down.
      await lastValueFrom(moved$).then(
        () => count('moves'),
        () => undefined,
      )
    }
  }
  const killing = async (pick: ReturnType<typeof picker>): Promise<void> => {
    for (let i = 0; i < kills; i++) {
      await sleep(pick([100, 400, 1_000]))
      const id = pick(store.ids.slice(1))
      store.kill(id)
      count('kills')
      await sleep(pick([50, 900]))
      await store.start(id)
    }
  }
  const run = () => Promise.all([rearranging(picker(seededRandom(seed + 1))), killing(picker(seededRandom(seed + 2)))])
  return { begun, divided, run }
}

/** Watches through each door. `differences` waits until all have told what the store without shards has. */
const watching = async (plain: Doors, sharded: Doors, running: Subscription, faults: string[]) => {
  const watch = (name: string, door: Doors['client'], prefix: string) => {
    const told = new Map<string, (string | null)[]>()
    const note = (key: string, text: string | null): unknown => told.set(key, [...(told.get(key) ?? []), text])
    running.add(door.watch(prefix, note, (why) => faults.push(`${name} fails: ${String(why)} ${textOf(why)}`)))
    const all = (within: string): string =>
      textOf([...told].filter(([key]) => key.startsWith(within) && !/\/(lock\/|begin)/.test(key)).sort())
    return { name, prefix, told, all }
  }
  const expected = watch('the watch without shards', plain.client, '/')
  const watches = Object.entries(sharded).flatMap(([name, door]) =>
    watchedPrefixes.map((at) => watch(`the ${name} watch of ${at}`, door, at)),
  )
  const mark = (key: string): Promise<unknown> =>
    Promise.all([plain, sharded].map(({ client }) => client.ask({ _tag: 'Put', key, text: '.' }, 1)))
  await until(() => mark('/b/x/begin').then(() => [expected, ...watches].every(({ told }) => told.size > 0)))
  await Promise.all([plain, sharded].map(({ client }) => client.ask(deleting('/b/x/begin'), 1)))
  return async (): Promise<ReadonlyArray<string>> => {
    await mark('/b/x/end')
    const wrong = () => watches.filter(({ prefix, all }) => all('') !== expected.all(prefix))
    await until(() => faults.length > 0 || (expected.told.has('/b/x/end') && wrong().length === 0))
    return wrong().map(({ name, prefix, all }) => `${name} told ${all('')}, and not ${expected.all(prefix)}`)
  }
}

const deleting = (key: string): Operation => ({ _tag: 'Txn', json: JSON.stringify({ then: [{ type: 'delete', key }] }), keys: [key] })

/** The differences that no page lists, and how often each thing was done. */
export const compare = async (comparison: Comparison) => {
  const { seed, steps, hasUsers } = comparison
  const random = seededRandom(seed)
  const pick = picker(random)
  const stores = await Promise.all([plainStore(), shardedStore()])
  const running = new Subscription()
  const faults: string[] = []
  const counts: Record<string, number> = {}
  const troubles = troubling(stores[1], comparison, counts)
  let troubled: Promise<unknown> | undefined
  try {
    const entered = stores.map(async ({ urls }) => (hasUsers ? await withUsers(urls[0]!) : [null]).map((token) => doorsOf({ urls, token })))
    const [plain, sharded] = (await Promise.all(entered)) as [Doors[], Doors[]]
    for (const door of [...plain, ...sharded].flatMap((doors) => Object.values(doors))) running.add(door.close)
    const differences = await watching(plain[0]!, sharded[0]!, running, faults)
    const areEqual = async (): Promise<boolean> => {
      const all = await Promise.all([plain, sharded].map(([root]) => root!.client.ask({ _tag: 'Scan', prefix: '/' }, 1)))
      return textOf(all[0]) === textOf(all[1])
    }

    const step = async (number: number): Promise<void> => {
      const operation = operationOf(random)
      const { _tag } = operation
      const names = _tag === 'Lock' ? ['client'] : _tag === 'Grant' ? ['client', 'http'] : ['client', 'http', 'command']
      const name = pick(names) as keyof Doors
      const choice = Math.floor(random() * 1_000)
      // Each group checks the rights for its own keys of a lease.
      const user = hasUsers && random() < 0.2 && !('lease' in operation) && _tag !== 'Lock' ? 1 : 0
      const isRepeated = random() < 0.05
      const ask = (doors: Doors): Promise<unknown> => (isRepeated ? doors.http.repeat(choice) : doors[name].ask(operation, choice))
      const mustCross = !isRepeated && crossesShards(operation, troubles.divided)
      const answer = textOf(await ask(sharded[user]!))
      const isCrossing = answer === textOf({ refused: 'CrossShard' }) && crossesShards(operation, troubles.begun)
      const kind = isRepeated ? 'repeats' : isCrossing ? 'crossing' : name
      counts[kind] = (counts[kind] ?? 0) + 1
      if (isCrossing) return
      const expected = textOf(await ask(plain[user]!))
      const about = `step ${number}, ${kind}, ${textOf(operation)}`
      if (answer !== expected) faults.push(`${about}: ${answer}, and without shards ${expected}`)
      else if (mustCross && !answer.includes('refused')) faults.push(`${about}: was done in several shards`)
      if ((_tag === 'Revoke' || _tag === 'Lock') && !(await until(areEqual))) faults.push(`${about}: the keys of the lease stay`)
    }

    let hasEnded = false
    const goesOn = (number: number): boolean => faults.length === 0 && number < maxSteps && (number < steps || !hasEnded)
    for (let number = 0; goesOn(number); number++) {
      // The prefixes have keys by now.
      if (number === 40)
        troubled = troubles
          .run()
          .catch((error: unknown) => faults.push(`a divide fails: ${String(error)}`))
          .finally(() => (hasEnded = true))
      await step(number)
      if (number >= steps) await sleep(10)
    }
    await troubled
    if (faults.length === 0) faults.push(...(await differences()))
    return { faults, counts }
  } finally {
    await troubled
    running.unsubscribe()
    for (const store of stores) store.close()
  }
}
