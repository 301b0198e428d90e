const { agree } = require('./agree.cjs')
const { sameClasses } = require('./sameClasses.cjs')

const entries = {
  index: require('rxraft'),
  core: require('rxraft/core'),
  kv: require('rxraft/kv'),
  node: require('rxraft/node'),
  testing: require('rxraft/testing'),
  lab: require('rxraft/lab'),
  sinks: require('rxraft/sinks'),
  etcd: require('rxraft/etcd'),
  store: require('rxraft/store'),
  ws: require('rxraft/ws'),
  react: require('rxraft/react'),
  level: require('rxraft/level'),
}

sameClasses(entries)
agree(entries.index).then(() => {
  console.log(JSON.stringify(Object.fromEntries(Object.entries(entries).map(([name, entry]) => [name, Object.keys(entry)]))))
})
