import { Menu } from './menu.js'
import { Page } from './page.js'

/** How to use the page. */
export const Help = () => (
  <Menu label="Help">
    <p>This is a cluster of the real library, in virtual time. Crash its leader, and see another one.</p>
    <ul class="help">
      <li>Choose an action above the ring, and click a server. A click on a line cuts that link, or heals it.</li>
      <li>
        The leader sends each follower the entries from its <code>nextIndex</code> on. It knows that the follower has all up to its{' '}
        <code>matchIndex</code>. An entry of its term is committed when a majority has it.
      </li>
      <li>The marbles have a lane for each server. Arrows are messages, and arcs are election timers.</li>
      <li>Move the time to go back. A change in the past begins another run, and the browser&apos;s Back returns to the old one.</li>
      <li>Drop a run, a scenario, a trace or an incident on the page to open it.</li>
    </ul>
    <p class="row">
      <Page name="raft-in-marbles" anchor="the-playground">
        The manual
      </Page>
      <Page name="raft-in-marbles">Raft in pictures</Page>
      <Page name="inside/figure-2">Raft&apos;s rules</Page>
    </p>
  </Menu>
)
