/* global addEventListener, confirm, document, localStorage, location, navigator, ORIGINS */
import { connectStore, DispatchError, offlineStorage } from 'rxraft/store'
import { combineLatest } from 'rxjs'
import { todos } from './todos.js'
import { tokens } from './users.js'

const $ = (selector) => document.querySelector(selector)

const element = (tag, properties, ...children) => {
  const made = Object.assign(document.createElement(tag), properties)
  made.append(...children)
  return made
}

const showEnd = (event) => {
  if (event._tag !== 'Reduced') $('[role=alert]').textContent = event._tag === 'Declined' ? event.reason : new DispatchError(event).message
}

const itemOf = ({ id, text, done, owner, sharedWith }, user, dispatch) => {
  const box = element('input', { type: 'checkbox', checked: done, onchange: () => dispatch(todos.ticked({ id, done: !done })) })
  const label = element('label', {}, box, text)
  if (owner !== user) return element('li', {}, label, element('small', {}, `from ${owner}`))
  const other = Object.keys(tokens).find((name) => name !== user)
  const [users, verb] = sharedWith.length > 0 ? [[], 'Hide from'] : [[other], 'Share with']
  const share = element('button', { onclick: () => dispatch(todos.shared({ id, users })) }, `${verb} ${other}`)
  const remove = element('button', { title: 'Remove', ariaLabel: `Remove ${text}`, onclick: () => dispatch(todos.removed(id)) }, '×')
  return element('li', {}, label, share, remove)
}

const showTodos = (user) => {
  const offline = offlineStorage({ name: 'todos', user, onTrouble: (warning) => ($('[role=alert]').textContent = warning) })
  const url = ORIGINS.map((origin) => `${origin.replace('http', 'ws')}/store`)
  const store = connectStore({ url, slices: { todos }, token: tokens[user], offline, reconnectMs: { min: 100, max: 1_000 } })
  const dispatch = (command) => {
    $('[role=alert]').textContent = ''
    store.dispatch(command).subscribe(showEnd)
  }

  // The changes of a page that was closed end here.
  store.restored$.subscribe(({ event }) => showEnd(event))

  // A new todo is there at once, also offline.
  store.optimistic$.subscribe((state) => $('ul').replaceChildren(...state.todos.map((todo) => itemOf(todo, user, dispatch))))

  combineLatest([store.optimistic$, store.status$, store.connection$]).subscribe(([state, { phase, pending, isSaved }, { _tag }]) => {
    const waiting = pending === 0 ? '' : `, ${pending} to send${isSaved ? ' (saved here)' : ''}`
    $('output').textContent = (_tag === 'Following' ? 'Online' : 'Offline') + waiting
    $('output').classList.toggle('online', _tag === 'Following')
    $('#note').textContent = phase === 'Loading' ? 'Loading…' : state.todos.length === 0 ? 'Nothing to do.' : ''
  })

  $('form').onsubmit = (event) => {
    event.preventDefault()
    dispatch(todos.added($('form input').value))
    event.target.reset()
  }
  $('#logOut').onclick = async () => {
    if (store.status.getState().pending > 0 && !confirm('Some changes are not sent yet. Delete them?')) return
    await offline.erase()
    localStorage.removeItem('user')
    location.reload()
  }
  $('h1').textContent = `Todos of ${user}`
  $('#todos').hidden = false
}

const showLogin = () => {
  const logIn = (user) => {
    localStorage.setItem('user', user)
    location.reload()
  }
  $('#login').append(...Object.keys(tokens).map((user) => element('button', { onclick: () => logIn(user) }, `Log in as ${user}`)))
  $('#login').after(element('p', {}, 'Each user sees their own todos, and those that are shared with them. The list also works offline.'))
}

const user = localStorage.getItem('user')
if (user === null) showLogin()
else showTodos(user)
addEventListener('storage', () => location.reload()) // Another tab has logged in or out.
navigator.serviceWorker.register('/worker.js')
