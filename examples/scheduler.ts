import { exhaustMap, filter, interval, retry, switchMap, take, tap } from 'rxjs'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { type Client, createClient, createKvServer, memoryTransport, op, when } from 'rxraft/kv'

/** Emits the number of each run of the job, while this program leads. */
const runsOf = (client: Client, job: string, everyMs: number) => {
  const nextRun = async (leader: string): Promise<number> => {
    const number = `${job}/number` // its version counts the runs
    const claim = client.txn().if(when.exists(leader)) // a program that led before gets no run
    const { succeeded, answers } = await claim.then(op.put(number, ''), op.get(number)).commit()
    return succeeded ? answers[1]!.version : 0
  }
  return client.campaign(`${job}/leader`, '').pipe(
    switchMap(({ key }) => interval(everyMs).pipe(exhaustMap(() => nextRun(key)))),
    filter((run) => run > 0),
    tap({ error: console.error }),
    retry({ delay: everyMs }), // the lead was lost: stand for it again
  )
}

const cluster = ['n1', 'n2', 'n3']
const network = memoryNetwork()
const servers = cluster.map((id) =>
  createKvServer({ id, network: network.join(id), storage: memoryStorage(cluster) }),
)
for (const server of servers) server.start()
const client = createClient({ transport: memoryTransport(servers), endpoints: cluster })

// Three programs that are the same. Each ends after two runs, and the next one goes on.
const programs = ['a', 'b', 'c'].map((name) =>
  runsOf(client, 'report', 20)
    .pipe(take(2))
    .forEach((run) => console.log(`${name} makes report ${run}`)),
)
await Promise.all(programs) // a makes report 1, a makes report 2, b makes report 3, …
client.close()
for (const server of servers) server.close()
