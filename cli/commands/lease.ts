import { either } from 'fp-ts'
import { defer, expand, lastValueFrom, switchMap, takeUntil, timer } from 'rxjs'
import { type LeaseId, leaseId } from '../../src/products/kv/index.js'
import type { Client } from '../../streams/kv.js'
import { randomId } from '../../streams/products/service/randomId.js'
import { textOfKey } from '../../streams/products/kv/text.js'
import { unknownAction } from '../client/actions.js'
import { execute } from '../client/execute.js'
import { deletedLine, leaseIn, wholeIn } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { Command, CommandCall } from '../command.js'
import { done, interrupted, type CliOutcome, usage } from '../outcome.js'
import { count } from '../view/format.js'
import { printable } from '../../streams/base/text/printable.js'

type Action = (client: Client, id: LeaseId, call: CommandCall) => Promise<CliOutcome>

/** `rxraft lease grant TTL-MS`, and what is done with the lease afterwards. */
export const lease: Command = async (call) => {
  const {
    args: [name = '', text = ''],
    options,
    settings,
  } = call
  if (options['keep'] === true && name !== 'renew') return usage('Usage', '--keep goes with renew')
  if (name === 'grant') {
    const ttlMs = wholeIn(text, 'The time to live in milliseconds', { min: 1 })
    return either.isLeft(ttlMs) ? ttlMs.left : withClient(settings, (client) => grant(client, ttlMs.right))
  }
  const action = Object.hasOwn(actions, name) ? actions[name] : undefined
  if (action === undefined) return unknownAction('lease', name, ['grant', ...Object.keys(actions)])
  if (text === '') return usage('Usage', `lease ${name} takes the id of a lease, as \`rxraft lease grant\` prints it`)
  const id = leaseIn(text, 'The lease')
  return either.isLeft(id) ? id.left : withClient(settings, (client) => action(client, id.right, call))
}

const grant = async (client: Client, ttlMs: number): Promise<CliOutcome> => {
  const { id } = await execute(client, { _tag: 'GrantLease', id: leaseId(randomId(Math.random)), ttlMs }, 'LeaseGranted')
  return done({ lease: id, ttlMs }, `${id}\n`)
}

const revoke: Action = async (client, id) => {
  const { revision, deleted } = await execute(client, { _tag: 'RevokeLease', id }, 'LeaseRevoked')
  return done({ lease: id, revision, deleted }, deletedLine({ revision, deleted }))
}

/** The renewals in one time to live. There are several, so that one may fail. */
const renewalsPerTtl = 3

/** With `--keep` it goes on until it is interrupted, or the lease has ended. */
const renew: Action = async (client, id, { options, io }) => {
  const once$ = defer(() => execute(client, { _tag: 'RenewLease', id }, 'LeaseRenewed'))
  const again$ = once$.pipe(
    expand(({ ttlMs }) => timer(ttlMs / renewalsPerTtl).pipe(switchMap(() => once$))),
    takeUntil(io.interrupt$),
  )
  const last = await lastValueFrom(options['keep'] === true ? again$ : once$, { defaultValue: null })
  return last === null ? interrupted : done({ lease: id, ttlMs: last.ttlMs }, `${count(last.ttlMs)} ms left\n`)
}

const show: Action = async (client, id) => {
  const { ttlMs, leftMs, keys } = await execute(client, { _tag: 'ShowLease', id, keys: true }, 'LeaseShown')
  const names = keys.map(textOfKey)
  return done(
    { lease: id, ttlMs, leftMs, keys: names },
    `${count(leftMs)} of ${count(ttlMs)} ms left\n${names.map((key) => `${printable(key)}\n`).join('')}`,
  )
}

const actions: Readonly<Record<string, Action>> = { revoke, renew, show }
