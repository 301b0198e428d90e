import { mapGroup } from '../../src/products/kv/shards/map.js'
import type { ShardStep } from '../../src/products/kv/shards/steps.js'
import { count } from './format.js'

export const groupName = (group: number): string => (group === mapGroup ? 'the map' : `group ${group}`)

/** A step as a line for people. */
export const stepText = (step: ShardStep): string => {
  switch (step._tag) {
    case 'Wanted':
      return `group ${step.group}: ${step.machine} gets a replica`
    case 'Ready':
      return `group ${step.group}: ${step.machine} has made an empty replica, and receives the log`
    case 'Member':
      return `group ${step.group}: ${step.machine} is a member`
    case 'Left':
      return `group ${step.group}: ${step.machine} has left, and deletes its replica`
    case 'Copying':
      return `group ${step.group}: has copied ${count(step.keys)} of ${count(step.of)} keys`
    case 'Deleted':
      return `group ${step.group}: the former group has deleted its copy`
    case 'Given':
      return `group ${step.group}: the former group has given up its keys`
    case 'Held':
      return `group ${step.group}: serves its keys`
    case 'Waiting':
      return `${groupName(step.group)} ${step.reason}`
  }
}
