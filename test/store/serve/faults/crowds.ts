import type { ServeStoreOptions } from '../../../../streams/store/serve/options.js'
import { equal } from './equal.js'
import { list, type Site, type Story } from './site.js'

/* Stories of many pages at one server, which wait in its line. */

type Options = Partial<ServeStoreOptions<unknown, string, string | boolean>>

/** A token is the id of its user, and each user sees all. */
const withView: Options = { authenticate: (token) => token!, view: (state) => state as object, mayDispatch: () => true }

/** All that the server writes to this page from now on. */
const recordWrites = ({ link }: Pick<ReturnType<Site['open']>, 'link'>): string[] => {
  const writes: string[] = []
  link.onServerWrite = (text) => void writes.push(text)
  return writes
}

const answerFollowsChange = async (site: Site, options: Options): Promise<void> => {
  site.start(() => options)
  const pages = Array.from({ length: 20 }, (_, n) => site.open(['n1'], { token: `user-${n}` }))
  const writer = pages.at(-1)!
  writer.add('first')
  await writer.settle()
  const writes = recordWrites(writer)
  writer.add('mine')
  await writer.settle()
  equal(writes.join('').match(/mine|Answer/g), ['mine', 'Answer'])
}

export const crowdStories: Readonly<Record<string, Story>> = {
  'the answer to a page follows its change': (site) => answerFollowsChange(site, {}),

  'the answer to a page follows the change of its view': (site) => answerFollowsChange(site, withView),

  'a page whose rights change halfway through a message does not get the rest': async (site) => {
    let isGuest = false
    site.start(() => ({
      ...withView,
      authenticate: () => ({ id: 'ann', isGuest }) as never,
      view: (state) => (isGuest ? { list: [] } : (state as object)),
      reauthenticateMs: 1_000,
      maxBufferedBytes: 1,
    }))
    const page = site.open(['n1'], { token: 'ann' })
    await page.settle()
    Object.assign(page.link, { hasBuffer: false, bytesPerTick: 400 })
    const writes = recordWrites(page)
    // One time slice makes this message, and it is sent in four parts.
    site.cluster.store('n1').dispatch(list.added(`begin${'.'.repeat(60_000)}secret`))
    await site.run(200)
    isGuest = true
    await site.run(4_000)
    equal([writes.join('').match(/begin|secret/g), page.reasons], [['begin'], ['The rights of the user have changed.']])
  },
}
