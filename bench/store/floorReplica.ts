import { once } from 'node:events'
import { constants, openSync, write, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { type Account, accountOf, type Sums } from './account.js'
import { serve } from './front.js'

/*
 * The floor: the least that three Node processes can do for a write that two disks have. It has a fixed leader, a `Map`
 * and a synced log. It has no elections, sessions, checksums, snapshots or indexes, and never reads its log. So it is a
 * limit to measure against, and no product.
 */

/** A request, by the replica that waits for it and its number there. */
type Command = readonly [origin: number, serial: number, id: number]
type Change = readonly [...Command, row: Account]

interface Entry {
  readonly _tag: 'Entry'
  readonly index: number
  readonly commit: number
  readonly changes: ReadonlyArray<Change>
}

type ToLeader =
  | { readonly _tag: 'Hello'; readonly from: number }
  | { readonly _tag: 'Commands'; readonly commands: ReadonlyArray<Command> }
  | { readonly _tag: 'Stored'; readonly from: number; readonly index: number }
type ToFollower = Entry | { readonly _tag: 'Committed'; readonly commit: number } | { readonly _tag: 'Fill'; readonly rows: number }

const [self, leaderPort, port] = process.argv.slice(2, 5).map(Number) as [number, number, number]
const file = process.argv[5]!

// The log is a ring in a file that has its full size already, so a sync writes no metadata.
const ringBytes = 32 << 20
writeFileSync(file, Buffer.alloc(ringBytes), { flush: true })
const fd = openSync(file, constants.O_WRONLY | constants.O_DSYNC)
const unwritten: Array<{ readonly line: string; readonly done: () => void }> = []
let position = 0

/** Lines that arrive during a write share the next one. Only the last of them is reported. */
const persist = (line: string, done: () => void): void => {
  if (unwritten.push({ line, done }) === 1) writeAll()
}

const writeAll = (): void => {
  const count = unwritten.length
  const bytes = Buffer.from(unwritten.map(({ line }) => line).join('\n'))
  if (position + bytes.length > ringBytes) position = 0
  write(fd, bytes, 0, bytes.length, position, (error) => {
    if (error !== null) throw error
    position += bytes.length
    const written = unwritten.splice(0, count)
    if (unwritten.length > 0) writeAll()
    written.at(-1)!.done()
  })
}

/** A message is a line of JSON. */
const onLines = (socket: Socket, receive: (line: string) => void): void => {
  let rest = ''
  socket.setNoDelay().setEncoding('utf8')
  // The benchmark ends by killing one replica after another.
  socket.on('error', () => process.exit())
  socket.on('data', (text: string) => {
    const lines = (rest + text).split('\n')
    rest = lines.pop()!
    for (const line of lines) receive(line)
  })
}

const send = (socket: Socket, message: ToLeader | ToFollower): void => void socket.write(`${JSON.stringify(message)}\n`)

const rows = new Map<number, Account>()
const uncommitted: Entry[] = []
const waiting = new Map<number, (answer: number) => void>()

const fill = (count: number): void => {
  for (let id = 0; id < count; id++) rows.set(id, accountOf(id))
}

/** Applies the entries up to an index, and answers the requests of this replica. The leader has its rows already. */
const applyUpTo = (commit: number): void => {
  while (uncommitted.length > 0 && uncommitted[0]!.index <= commit)
    for (const [origin, serial, id, row] of uncommitted.shift()!.changes) {
      if (self !== 0) rows.set(id, row)
      if (origin !== self) continue
      waiting.get(serial)!(row.changes)
      waiting.delete(serial)
    }
}

/** The followers of the leader, by their numbers. */
const followers = new Map<number, Socket>()

type Submit = (commands: ReadonlyArray<Command>) => void

/** One entry is in flight at a time. The commands that arrive meanwhile become the next one. */
const lead = async (): Promise<Submit> => {
  const stored = [0, 0, 0]
  const changes: Change[] = []
  let index = 0

  const append = (): void => {
    if (changes.length === 0 || uncommitted.length > 0) return
    const entry: Entry = { _tag: 'Entry', commit: index, index: ++index, changes: changes.splice(0) }
    const line = JSON.stringify(entry)
    uncommitted.push(entry)
    for (const follower of followers.values()) follower.write(`${line}\n`)
    persist(line, () => onStored(0, entry.index))
  }

  const onStored = (replica: number, upTo: number): void => {
    stored[replica] = upTo
    const entry = uncommitted[0]
    if (entry === undefined || stored.filter((one) => one === index).length < 2) return
    applyUpTo(index)
    // The next entry tells of the commit. Without one, only the followers that wait for it get a message.
    if (changes.length > 0) return append()
    for (const [n, follower] of followers)
      if (entry.changes.some(([origin]) => origin === n)) send(follower, { _tag: 'Committed', commit: index })
  }

  const submit: Submit = (commands) => {
    for (const [origin, serial, id] of commands) {
      const before = rows.get(id)!
      const row = { ...before, changes: before.changes + 1 }
      rows.set(id, row)
      changes.push([origin, serial, id, row])
    }
    append()
  }

  const server = createServer((socket) =>
    onLines(socket, (line) => {
      const message = JSON.parse(line) as ToLeader
      if (message._tag === 'Hello') followers.set(message.from, socket)
      else if (message._tag === 'Stored') onStored(message.from, message.index)
      else submit(message.commands)
    }),
  )
  await once(server.listen(leaderPort, '127.0.0.1'), 'listening')
  return submit
}

const follow = async (): Promise<Submit> => {
  const leader = connect(leaderPort, '127.0.0.1')
  await once(leader, 'connect')
  send(leader, { _tag: 'Hello', from: self })
  onLines(leader, (line) => {
    const message = JSON.parse(line) as ToFollower
    if (message._tag === 'Fill') return fill(message.rows)
    if (message._tag === 'Entry') {
      uncommitted.push(message)
      persist(line, () => send(leader, { _tag: 'Stored', from: self, index: message.index }))
    }
    applyUpTo(message.commit)
  })
  return (commands) => send(leader, { _tag: 'Commands', commands })
}

const submit = await (self === 0 ? lead() : follow())
const gathered: Command[] = []
let serial = 0

const sums = (): Sums => {
  let [money, writes] = [0, 0]
  for (const { balance, changes } of rows.values()) [money, writes] = [money + balance, writes + changes]
  return { money, writes }
}

serve(port, {
  // The requests of one turn of the event loop share a message.
  add: (id) =>
    new Promise((resolve) => {
      waiting.set(++serial, resolve)
      if (gathered.push([self, serial, id]) === 1) setImmediate(() => submit(gathered.splice(0)))
    }),
  fill: (count) => {
    for (const follower of followers.values()) send(follower, { _tag: 'Fill', rows: count })
    fill(count)
    return Promise.resolve()
  },
  size: () => Promise.resolve(rows.size),
  sums: () => Promise.resolve(sums()),
})
