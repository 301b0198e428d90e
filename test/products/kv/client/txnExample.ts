import { type Client, op, when } from 'rxraft/kv'

/** Takes a task if it is free. Reports who has it now. */
export const claim = async (client: Client, task: string, worker: string): Promise<string> => {
  const result = await client
    .txn()
    .if(when.missing(`claims/${task}`))
    .then(op.put(`claims/${task}`, worker), op.append(`log/${worker}`, `${task}\n`))
    .else(op.get(`claims/${task}`))
    .commit()
  return result.succeeded ? worker : new TextDecoder().decode(result.answers[0]?.value)
}
