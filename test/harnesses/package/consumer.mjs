import * as index from 'rxraft'
import * as core from 'rxraft/core'
import * as etcd from 'rxraft/etcd'
import * as kv from 'rxraft/kv'
import * as lab from 'rxraft/lab'
import * as level from 'rxraft/level'
import * as node from 'rxraft/node'
import * as react from 'rxraft/react'
import * as sinks from 'rxraft/sinks'
import * as store from 'rxraft/store'
import * as ws from 'rxraft/ws'
import * as testing from 'rxraft/testing'
import { agree } from './agree.cjs'
import { sameClasses } from './sameClasses.cjs'

const entries = { index, core, kv, node, testing, lab, sinks, etcd, store, ws, react, level }

sameClasses(entries)
await agree(index)
const history = testing.simulate(7, { servers: 3, forMs: 3_000 }).hash
const names = Object.entries(entries).map(([name, entry]) => [name, Object.keys(entry)])
console.log(JSON.stringify({ history, ...Object.fromEntries(names) }))
