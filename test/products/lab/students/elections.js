// Only the elections (3A), as a student may write them: timers, promises and messages of JSON. It has no log.
/* global TextEncoder, TextDecoder, setTimeout, clearTimeout */
import { firstValueFrom } from 'rxjs'

const encode = (message) => new TextEncoder().encode(JSON.stringify(message))
const decode = (bytes) => JSON.parse(new TextDecoder().decode(bytes))

export const make = (peers, me) => {
  let [term, votedFor, role, killed] = [0, null, 'follower', false]
  let timer

  const ask = async (peer, message) => {
    const reply = await firstValueFrom(peers[peer].call(encode({ ...message, term, from: me })), { defaultValue: null })
    const answer = reply === null ? null : decode(reply)
    if (answer !== null) observe(answer.term)
    return answer
  }
  const others = peers.map((_, peer) => peer).filter((peer) => peer !== me)

  const observe = (other) => {
    if (other <= term) return
    ;[term, votedFor, role] = [other, null, 'follower']
  }
  const waitForLeader = () => {
    clearTimeout(timer)
    timer = setTimeout(campaign, 400 + Math.random() * 400)
  }
  const campaign = () => {
    if (killed || role === 'leader') return
    waitForLeader()
    ;[term, votedFor, role] = [term + 1, me, 'candidate']
    const at = term
    let votes = 1
    for (const peer of others)
      void ask(peer, { type: 'RequestVote' }).then((answer) => {
        if (answer?.granted !== true || term !== at || role !== 'candidate') return
        if (++votes > peers.length / 2) lead()
      })
  }
  const lead = () => {
    role = 'leader'
    console.log(`${me} leads in term ${term}`)
    const beat = () => {
      if (killed || role !== 'leader') return waitForLeader()
      for (const peer of others) void ask(peer, { type: 'Heartbeat' })
      timer = setTimeout(beat, 120)
    }
    clearTimeout(timer)
    beat()
  }

  waitForLeader()
  return {
    start: () => ({ index: -1, term, isLeader: false }),
    getState: () => ({ term, isLeader: role === 'leader' }),
    snapshot: () => undefined,
    kill: () => {
      killed = true
      clearTimeout(timer)
    },
    receive: async (request) => {
      const { type, from, term: of } = decode(request)
      observe(of)
      const isCurrent = of === term
      if (type === 'Heartbeat') {
        if (isCurrent && role !== 'leader') waitForLeader()
        return encode({ term })
      }
      const granted = isCurrent && (votedFor === null || votedFor === from)
      if (granted) {
        votedFor = from
        waitForLeader()
      }
      return encode({ term, granted })
    },
  }
}
