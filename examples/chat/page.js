/* global document */
import { members } from 'rxraft/core'
import { joinTabs } from 'rxraft/sinks'
import { createStore } from 'rxraft/store'
import { combineLatest } from 'rxjs'
import { messages } from './messages.ts'

/** Each tab speaks for one of them. */
const people = { n1: 'Ada', n2: 'Ben', n3: 'Cleo', n4: 'Dan', n5: 'Eve', n6: 'Finn', n7: 'Gus', n8: 'Hana', n9: 'Ivo' }
const time = new Intl.DateTimeFormat('en', { hour: '2-digit', minute: '2-digit', hour12: false })

const element = (name, properties, ...children) => {
  const made = Object.assign(document.createElement(name), properties)
  made.append(...children)
  return made
}

const show = (selector, ...children) => document.querySelector(selector).replaceChildren(...children)

joinTabs('chat', (tab) => createStore({ ...tab, slices: { messages } })).subscribe((store) => {
  const { id, raft } = store
  const me = people[id]

  // What was sent is there at once. When the other tabs have it, nothing moves.
  store.optimistic$.subscribe((state) => {
    const itemOf = ({ author, text, sentAtMs }) =>
      element(
        'li',
        { className: author === me ? 'mine' : '' },
        element('b', { className: author }, author),
        element('p', {}, text),
        element('time', {}, time.format(sentAtMs)),
      )
    show('ol', ...state.messages.map(itemOf))
    document.querySelector('ol').lastElementChild?.scrollIntoView()
  })

  combineLatest([raft.configuration$, raft.leader$]).subscribe(([configuration, leader]) => {
    const tabOf = (member) =>
      element('li', { className: member === leader ? 'leads' : '' }, element('b', { className: people[member] }, people[member]))
    show('ul', ...members(configuration).map(tabOf))
    const others = leader === null ? 'The tabs look for a leader.' : leader === id ? 'This tab leads.' : `${people[leader]} leads.`
    show('output', `You are ${me}. ${others}`)
  })

  document.querySelector('form').onsubmit = (event) => {
    event.preventDefault()
    const input = document.querySelector('input')
    store.dispatch(messages.sent(me, input.value))
    input.value = ''
  }
})
