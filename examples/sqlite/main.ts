import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { firstValueFrom } from 'rxjs'
import { createRaft, json, leaderAmong, memoryNetwork, memoryStorage } from 'rxraft'
import { type Answer, type Sql, sqlite } from './sqlite.ts'

// Three servers in this process. With `diskStorage` and `tcpNetwork` they are three machines.
const directory = mkdtempSync(join(tmpdir(), 'rxraft-sqlite-'))
const network = memoryNetwork()
const ids = ['n1', 'n2', 'n3']
const servers = ids.map((id) => {
  const stateMachine = sqlite(join(directory, `${id}.sqlite`))
  return createRaft<Sql, Answer>({ id, network: network.join(id), storage: memoryStorage(ids), codec: json<Sql>(), stateMachine })
})
for (const server of servers) server.start()

const leader = await firstValueFrom(leaderAmong(servers))
await leader.propose({ sql: 'CREATE TABLE notes (text TEXT)' }).result()
await leader.propose({ sql: 'INSERT INTO notes VALUES (?)', values: ['on three disks'] }).result()
console.log(await leader.propose({ sql: 'SELECT text FROM notes' }).result())
for (const server of servers) server.close()
