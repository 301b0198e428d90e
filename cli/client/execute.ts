import { lastValueFrom, map } from 'rxjs'
import type { KvAnswer, KvCommand } from '../../src/products/kv/index.js'
import type { Client, KvReadOptions } from '../../streams/kv.js'
import { type KvAnswerOf, answerIn, expecting } from '../../streams/products/kv/client/asking.js'

/** Executes a command that has no method of its own. Rejects with a `ClientError`, as the methods do. */
export const execute = <Tag extends KvAnswer['_tag']>(
  client: Client,
  command: KvCommand,
  tag: Tag,
  how?: KvReadOptions,
): Promise<KvAnswerOf<Tag>> => lastValueFrom(client.execute(command, how).pipe(map(answerIn), map(expecting(tag))))
