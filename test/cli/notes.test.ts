import { expect, it } from '@jest/globals'
import { firstValueFrom, of } from 'rxjs'
import { disablingAuth } from '../../cli/server/disablingAuth.js'
import { removal } from '../../cli/server/removal.js'
import { anonymous } from '../../src/products/kv/command.js'
import type { AuthChange } from '../../src/products/kv/auth/commands.js'
import { key } from '../../src/products/service/key.js'
import { httpCluster } from '../products/kv/rest/httpCluster.js'

it('a server without a leader says that it is not a member, and one that is a member says nothing', async () => {
  const cluster = await httpCluster()
  try {
    await cluster.leader()
    const others = { endpoints: Object.values(cluster.peers) }
    const silent = (id: string) => ({ id, leader$: of(null) }) as unknown as Parameters<typeof removal>[0]
    const said: string[] = []
    const member = removal(silent('n1'), others, 1).subscribe((text) => said.push(text))
    expect(await firstValueFrom(removal(silent('n9'), others, 1))).toMatch(/^n9 is not a member of the cluster/)
    member.unsubscribe()
    expect(said).toEqual([])
  } finally {
    cluster.close()
  }
})

it('a person who starts a server can disable the users in the store without a password', async () => {
  const cluster = await httpCluster()
  try {
    const server = cluster.servers.get(await cluster.leader())!
    const [user, root] = [key('root'), key('root')]
    const changes: ReadonlyArray<AuthChange> = [
      { _tag: 'AddUser', name: user, password: null },
      { _tag: 'GrantRole', user, role: root },
      { _tag: 'EnableAuth', tokenKey: new Uint8Array(32) },
    ]
    for (const change of changes) await firstValueFrom(server.submit({ caller: anonymous, command: { _tag: 'ChangeAuth', change } }))
    expect(server.store().auth.isEnabled).toBe(true)
    expect(await firstValueFrom(disablingAuth(server))).toContain('users in the store are disabled')
    expect(server.store().auth.isEnabled).toBe(false)
  } finally {
    cluster.close()
  }
})
