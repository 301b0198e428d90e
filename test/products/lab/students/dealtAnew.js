// Only a controller, over that of the package: after each change it deals all shards out anew, in turn.
import { firstValueFrom } from 'rxjs'
import { makeShardCtrlerClerk as makeOther } from 'rxraft/lab'

export * from 'rxraft/lab'

export const makeShardCtrlerClerk = (ctrlers) => {
  const ctrler = makeOther(ctrlers)
  const dealAfter = async (change) => {
    const { shards, groups } = await firstValueFrom(change)
    const gids = Object.keys(groups).map(Number)
    for (const shard of shards.keys()) await firstValueFrom(ctrler.move(shard, gids[shard % gids.length]))
  }
  return {
    ...ctrler,
    join: (groups) => dealAfter(ctrler.join(groups)),
    leave: (gids) => dealAfter(ctrler.leave(gids)),
  }
}
