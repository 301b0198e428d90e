import { defer, filter, map, type Observable, repeat, take } from 'rxjs'
import { anonymous } from '../../src/products/kv/command.js'
import { key } from '../../src/products/service/key.js'
import { isAnswer, type KvResult } from '../../src/products/kv/result.js'
import type { KvServer } from '../../streams/products/kv/server/kvServer.js'

const againMs = 200

/**
 * Disables the users in the store as soon as the cluster serves, and emits a sentence about it. A person who may start
 * a server has its disk, and so needs no password.
 */
export const disablingAuth = ({ submit, store }: Pick<KvServer, 'submit' | 'store'>): Observable<string> =>
  defer(() => {
    const user = { name: key('root'), authRevision: store().auth.revision }
    return submit({ caller: anonymous, user, command: { _tag: 'ChangeAuth', change: { _tag: 'DisableAuth' } } }, { forwards: true })
  }).pipe(
    repeat({ delay: againMs }),
    filter((reply) => isAnswer(reply as KvResult)),
    take(1),
    map(
      () =>
        'The users in the store are disabled: every client may do everything. Set a password (`rxraft user passwd root`), enable them ' +
        '(`rxraft auth enable`), and start this server without --disable-auth.',
    ),
  )
