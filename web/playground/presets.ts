import { either } from 'fp-ts'
import type { Script } from '../../streams/testing/playground/script.js'
import { scriptOf } from '../../streams/testing/playground/text.js'

/** A run that is worth watching. */
export interface Preset {
  readonly title: string
  /** What happens in it. */
  readonly says: string
  /** The page of the documentation that explains it. */
  readonly page: string
  /** The run, as in a link. It begins with `until`, and what is done comes later. */
  readonly run: string
}

/** The runs to choose from. In all of them n1 is the first leader, except in that of the split votes. */
export const presets: ReadonlyArray<Preset> = [
  {
    title: 'The leader crashes',
    says: 'n1 leads and crashes. The others hear nothing, and after a while one of them is elected. n1 comes back as a follower.',
    page: 'raft-in-marbles',
    run: 'seed=1&until=380&400.crash.n1&800.restart.n1',
  },
  {
    title: 'The votes are split',
    says: 'Four servers stand in term 1, and none gets three votes. Random timeouts end that: n2 stands first in term 2, and leads.',
    page: 'raft-in-marbles',
    run: 'seed=855&until=150&rules=paper',
  },
  {
    title: 'The network splits',
    says: 'n1 and n2 are cut off. n1 takes the command x, but cannot commit it. The other three elect a leader, which commits y. When the network is whole again, y replaces x in all logs.',
    page: 'raft-in-marbles',
    run: 'seed=1&until=380&400.cut.n1&400.cut.n2&450.propose.n1.x&1000.propose.n4.y&1150.heal.n1&1150.heal.n2',
  },
  {
    title: 'One link is cut, and the lead changes hands',
    says: 'Only n1 and n3 cannot hear each other. With Figure 2 alone, n3 stands for election although all others hear their leader.',
    page: 'raft-in-marbles',
    run: 'seed=1&until=380&rules=paper&400.cut.n1.n3',
  },
  {
    title: 'One link is cut, and the leader stays',
    says: 'The same with pre-vote: n3 asks before it stands. The others hear their leader, and say no.',
    page: 'raft-in-marbles',
    run: 'seed=1&until=380&400.cut.n1.n3',
  },
  {
    title: 'The disk of the leader is slow',
    says: 'Each write of n1 takes 60 ms. The commands a and b commit before that, because three other disks are a majority.',
    page: 'guarantees',
    run: 'seed=1&until=380&400.slow.n1.60&450.propose.n1.a&480.propose.n1.b',
  },
  {
    title: 'A disk is lost',
    says: 'n4 loses its disk, and with it its vote: it may have promised something. The leader adds it anew, and it counts again.',
    page: 'kv/membership',
    run: 'seed=1&until=380&400.wipe.n4&800.add.n4',
  },
  {
    title: 'Three groups on five machines',
    says: 'Each group is a Raft cluster of three machines, as in a store with shards. n3 is in all of them and crashes. Only group 2, which it led, elects another leader.',
    page: 'kv/shards',
    run: 'seed=6&groups=3&until=380&400.crash.n3&1000.restart.n3',
  },
]

export const scriptFor = ({ run }: Preset): Script =>
  either.getOrElse<Error, Script>((error) => {
    throw error
  })(scriptOf(run))
