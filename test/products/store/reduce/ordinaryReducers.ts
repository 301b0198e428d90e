/* eslint-disable @typescript-eslint/no-explicit-any -- these reducers are JavaScript as programs have it */
/* oxlint-disable -- likewise */
import { current, original, produce } from 'immer'

export type Reducer = (state: any, command: any) => unknown

/** Right reducers, which share a seed. Each gets `state`, and the command beside it. */
const family = (style: string, seed: unknown, state: unknown, reducers: Record<string, readonly [Reducer, unknown?]>) =>
  Object.entries(reducers).map(([name, [reducer, command = null]]) => ({ name: `${style}: ${name}`, seed, state, reducer, command }))

const [milk, eggs] = [1, 2].map((id) => ({ id, text: `todo ${id}`, done: id === 2 }))
const request = { status: 'idle', data: null, error: null }
const guest = { name: 'guest', roles: [] }
const page = { text: '', before: null }
const lights: Record<string, unknown> = { green: 'yellow', yellow: { red: 'walk' } }

// prettier-ignore
export const ordinaryReducers = [
  ...family('Redux, a list', [], [milk, eggs], {
    append: [(todos, todo) => [...todos, todo], { id: 3 }],
    concat: [(todos, more) => todos.concat(more), [{ id: 3 }]],
    toggle: [(todos, id) => todos.map((todo: any) => (todo.id === id ? { ...todo, done: !todo.done } : todo)), 1],
    remove: [(todos, id) => todos.filter((todo: any) => todo.id !== id), 1],
    insert: [(todos, { at, todo }) => [...todos.slice(0, at), todo, ...todos.slice(at)], { at: 1, todo: { id: 3 } }],
    sort: [(todos) => [...todos].sort((a, b) => b.id - a.id)],
    clear: [() => []],
    upsert: [(todos, todo) => [...todos.filter(({ id }: any) => id !== todo.id), todo], { id: 2 }],
    load: [(_, { payload }) => payload, { payload: [eggs] }],
    'unknown action': [(todos, { type }) => (type === 'cleared' ? [] : todos), { type: 'other' }],
  }),
  ...family('Redux, a dictionary', {}, { 1: milk, 2: eggs }, {
    put: [(byId, todo) => ({ ...byId, [todo.id]: todo }), { id: 3 }],
    patch: [(byId, { id, text }) => ({ ...byId, [id]: { ...byId[id], text } }), { id: 1, text: 'tea' }],
    omit: [({ 1: _, ...rest }) => rest],
    merge: [(byId, more) => Object.assign({}, byId, more), { 7: milk }],
    index: [(_, todos) => Object.fromEntries(todos.map((todo: any) => [todo.id, todo])), [{ id: 8 }]],
    keep: [(byId) => Object.fromEntries(Object.entries<any>(byId).filter(([, todo]) => todo.done))],
    empty: [() => ({})],
  }),
  ...family('Redux, a request', request, { ...request, status: 'done', data: [milk] }, {
    begin: [(state) => ({ ...state, status: 'loading' })],
    succeed: [(_, data) => ({ status: 'done', data }), [eggs]],
    fail: [(_, error) => ({ error }), 'offline'],
    reset: [() => request],
    rehydrate: [(state, saved) => ({ ...state, ...saved }), { data: [] }],
    combined: [({ status, data }, todo) => ({ status, data: [...data, todo], error: null }), eggs],
  }),
  ...family('Redux, a user or null', null, { name: 'ann', roles: ['admin'] }, {
    logout: [() => null],
    switch: [(_, user) => user, { id: 'ben' }],
    rename: [(user, name) => user && { ...user, name }, 'anna'],
  }),
  ...family('Redux, a user or a guest', guest, { name: 'ann', roles: ['admin'] }, {
    'back to the guest': [() => guest],
    logout: [() => null],
    login: [(_, { user }) => user, { user: { name: 'ben', token: 't' } }],
  }),
  ...family('Redux, a history', { past: [], present: 0, future: [] }, { past: [0], present: 1, future: [2] }, {
    undo: [({ past, present, future }) => ({ past: past.slice(0, -1), present: past.at(-1), future: [present, ...future] })],
    redo: [({ past, present, future: [next, ...future] }) => ({ past: [...past, present], present: next, future })],
    edit: [({ past, present }, next) => ({ past: [...past, present], present: next, future: [] }), 5],
  }),
  ...family('Redux, a chain of versions', page, { text: 'a', before: page }, {
    undo: [(state) => state.before ?? state],
    edit: [(before, text) => ({ text, before }), 'ab'],
  }),
  ...family('Redux, a primitive', 'all', 'open', { filter: [(_, { filter }) => filter, { filter: 'done' }], none: [() => null] }),
  ...family('scan, a number', 0, 3, {
    sum: [(sum, n) => sum + n, 2],
    count: [(count) => count + 1],
    maximum: [(most, n) => Math.max(most, n), 9],
    smooth: [(mean, n) => 0.5 * mean + 0.5 * n, 5],
    clamp: [(level, step) => Math.min(10, Math.max(0, level + step)), -7],
  }),
  ...family('scan, a flag', false, true, { toggle: [(isOn) => !isOn], latch: [(seen, n) => seen || n > 3, 1] }),
  ...family('scan, a text', '', 'a', { join: [(text, word) => `${text} ${word}`, 'b'] }),
  ...family('scan, a buffer', [], [1, 2, 3], {
    window: [(last, n) => [...last, n].slice(-3), 4],
    distinct: [(seen, n) => (seen.includes(n) ? seen : [...seen, n]), 2],
    batch: [(batch, n) => (batch.length === 3 ? [n] : [...batch, n]), 4],
    top: [(best, n) => [...best, n].sort((a, b) => b - a).slice(0, 3), 9],
    dequeue: [([, ...rest]) => rest],
    'push and return': [(all, n) => (all.push(n), all), 4],
  }),
  ...family('scan, a pair', [0, 1], [2, 3], { fibonacci: [([a, b]) => [b, a + b]], pairwise: [([, last], n) => [last, n], 7] }),
  ...family('scan, statistics', { count: 0, sum: 0 }, { count: 2, sum: 6 }, {
    mean: [({ count, sum }, n) => ({ count: count + 1, sum: sum + n, mean: (sum + n) / (count + 1) }), 3],
    assign: [(stats, n) => Object.assign(stats, { sum: stats.sum + n }), 3],
    frozen: [(stats) => Object.freeze({ ...stats, count: 0 })],
  }),
  ...family('scan, groups', {}, { a: [1] }, {
    group: [(groups, { key, n }) => ({ ...groups, [key]: [...(groups[key] ?? []), n] }), { key: 'b', n: 2 }],
    'group in place': [(groups, { key, n }) => ((groups[key] ??= []).push(n), groups), { key: 'a', n: 2 }],
    latest: [(_, { key, n }) => ({ [key]: [n] }), { key: 'b', n: 2 }],
  }),
  ...family('scan, the best or null', null, { bid: 5 }, {
    kept: [(best, offer) => (best === null || offer.bid > best.bid ? offer : best), { bid: 4 }],
    beaten: [(best, offer) => (best === null || offer.bid > best.bid ? offer : best), { bid: 6 }],
  }),
  ...family('scan, a linked stack', null, { top: 2, rest: { top: 1, rest: null } }, {
    push: [(rest, top) => ({ top, rest }), 3],
    pop: [(stack) => stack?.rest ?? null],
  }),
  ...family('XState, a name', 'green', 'yellow', {
    table: [(light) => lights[light] ?? light],
    guard: [(light, { isNight }) => (isNight ? 'blinking' : light), { isNight: true }],
  }),
  ...family('XState, a nested value', 'green', { red: 'walk' }, {
    child: [() => ({ red: 'wait' })],
    leave: [() => 'green'],
    sibling: [() => ({ broken: 'blinking' })],
  }),
  ...family('XState, a nested initial value', { closed: 'locked' }, { closed: 'unlocked' }, {
    child: [() => ({ closed: 'locked' })],
    leave: [() => 'open'],
    sibling: [() => ({ open: 'ajar' })],
  }),
  ...family('XState, parallel regions', { bold: 'off', list: 'none' }, { bold: 'on', list: 'none' }, {
    one: [(value) => ({ ...value, list: 'bullets' })],
    all: [() => ({ bold: 'off', list: 'numbers' })],
  }),
  ...family('XState, a snapshot', { value: 'idle', context: { tries: 0 } }, { value: 'failed', context: { tries: 1 } }, {
    assign: [({ context }) => ({ value: 'loading', context: { ...context, tries: context.tries + 1 } })],
    ignored: [(snapshot, { type }) => (type === 'RETRY' ? { ...snapshot, value: 'loading' } : snapshot), { type: 'PING' }],
    final: [({ context }) => ({ value: 'done', context, status: 'done', output: context.tries })],
    history: [(snapshot) => ({ ...snapshot, value: 'paused', history: snapshot.value })],
    restored: [(_, saved) => JSON.parse(saved), '{"value":"idle","context":{"tries":4}}'],
  }),
  ...family('XState, a tagged union', { type: 'Idle' }, { type: 'Paying', order: milk }, {
    paid: [({ order }, receipt) => ({ type: 'Paid', order, receipt }), 'r1'],
    cancelled: [() => ({ type: 'Idle' })],
    'by a table': [(state, event) => ({ Paying: { fail: { type: 'Failed' } } })[state.type as 'Paying'][event as 'fail'], 'fail'],
  }),
  ...family('immer, a list', [], [milk, eggs], {
    push: [(draft, todo) => void draft.push(todo), { id: 3 }],
    unshift: [(draft, todo) => void draft.unshift(todo), { id: 0 }],
    splice: [(draft, at) => void draft.splice(at, 1), 0],
    find: [(draft, id) => void (draft.find((todo: any) => todo.id === id).done = true), 1],
    reverse: [(draft) => draft.reverse()],
    'sort in place': [(draft) => draft.sort((a: any, b: any) => b.id - a.id)],
    rotate: [(draft) => void draft.push(draft.shift())],
    truncate: [(draft) => void (draft.length = 0)],
    original: [(draft) => original(draft).slice(1)],
  }),
  ...family('immer, an object', { users: {}, count: 0 }, { users: { ann: { tags: ['a'] } }, count: 1 }, {
    filter: [(draft, tag) => void (draft.users.ann.tags = draft.users.ann.tags.filter((one: any) => one !== tag)), 'a'],
    increment: [(draft) => void draft.count++],
    add: [(draft, id) => void (draft.users[id] = { tags: [] }), 'ben'],
    delete: [(draft) => void delete draft.users.ann],
    nested: [(draft, tag) => void draft.users.ann.tags.push(tag), 'b'],
    'return the draft': [(draft) => ((draft.count = 5), draft)],
    'early return': [(draft, id) => (id in draft.users ? undefined : void draft.count++), 'ann'],
    'a new state from parts': [({ users }) => ({ users, count: Object.keys(users).length + 1 })],
    current: [(draft) => ({ ...current(draft), count: 9 })],
    curried: [produce((draft: any, n: number) => void (draft.count += n)), 2],
    'produce inside': [(state) => produce(state, (draft: any) => void draft.users.ann.tags.pop())],
  }),
]
