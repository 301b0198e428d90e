const { setups } = require('./setups.cjs')

setups(
  { describe, it, expect, beforeEach, afterEach, timers: jest },
  { rxraft: require('rxraft'), stores: require('rxraft/store'), testing: require('rxraft/testing'), rxjs: require('rxjs') },
)

it.each(['core', 'kv', 'lab', 'sinks', 'react'])('rxraft/%s loads', (entry) => {
  expect(Object.keys(require(`rxraft/${entry}`))).not.toEqual([])
})
