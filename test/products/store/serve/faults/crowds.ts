import type { ServeStoreOptions } from '../../../../../streams/products/store/serve/options.js'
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

/** 48 pages need three turns of the line. `served` counts the pages to which the server has sent a text. */
const openCrowd = async (site: Site, options: Options) => {
  site.start(() => ({ ...options, scheduler: site.slowScheduler }))
  const pages = Array.from({ length: 48 }, (_, n) => site.open(['n1'], { token: `user-${n}` }))
  await site.run(400)
  const writes = pages.map(recordWrites)
  return { pages, served: (text: string): number => writes.filter((all) => all.join('').includes(text)).length }
}

const callersGoFirst = async (site: Site, options: Options): Promise<void> => {
  const { pages, served } = await openCrowd(site, options)
  const servedAtAnswers: number[] = []
  site.cluster
    .store('n1')
    .dispatch(list.added('local'))
    .subscribe({ complete: () => servedAtAnswers.push(served('local')) })
  const writer = pages.at(-1)!
  writer.add('first')
  await writer.settle()
  writer.link.onServerWrite = (text) => void (text.includes('"Answer"') && servedAtAnswers.push(served('remote')))
  writer.add('remote')
  await writer.settle()
  equal([servedAtAnswers, served('local'), served('remote')], [[0, 0], 48, 47])
}

const stalledPageHoldsUpNoOther = async (site: Site, options: Options): Promise<void> => {
  const { pages, served } = await openCrowd(site, { ...options, maxBufferedBytes: 1_000 })
  pages[0]!.link.isStalled = true
  for (const text of ['.'.repeat(5_000), 'later']) {
    site.cluster.store('n1').dispatch(list.added(text))
    await site.run(100)
  }
  equal(served('later'), 47)
}

/** The page is on a thin link, so the later commands wait at its server behind the first. */
const readFollowsChanges = async (site: Site, options: Options): Promise<void> => {
  site.start(() => ({ ...options, maxBufferedBytes: 1 }))
  const page = site.open(['n1'], { token: 'ann' })
  await page.settle()
  page.link.hasBuffer = false
  for (let n = 0; n < 3; n++) {
    site.cluster.store('n1').dispatch(list.added('.'.repeat(70_000)))
    site.cluster.run(10)
  }
  const lengths: number[] = []
  for (let n = 0; n < 2; n++) page.read$((state) => state.list.length).subscribe((length) => lengths.push(length))
  await site.run(5_000, () => lengths.length === 2)
  equal(lengths, [3, 3])
}

/** The server closes while all pages wait in its line. One of them is on a thin link, and one is silent. */
const closeFollowsChange = async (site: Site, options: Options): Promise<void> => {
  const [silent, ...pages] = (await openCrowd(site, options)).pages
  silent!.link.bytesPerTick = 0
  pages[0]!.link.hasBuffer = false
  const store = site.cluster.store('n1')
  let hasStopped = false
  store.raft.stopped$.subscribe(() => (hasStopped = true))
  store.dispatch(list.added('.'.repeat(60_000))).subscribe({ complete: () => void store.close() })
  await site.run(2_000, () => hasStopped && pages.every(({ reasons }) => reasons.length > 0))
  const endings = new Set(pages.map((page) => `${page.getState().list.length}: ${page.reasons[0]!}`))
  equal([hasStopped, ...endings], [true, '1: This server is closing: ask another one.'])
}

export const crowdStories: Readonly<Record<string, Story>> = {
  'the answer to a read follows the changes': (site) => readFollowsChanges(site, {}),

  'the answer to a read follows the changes of a view': (site) => readFollowsChanges(site, withView),

  'a closing server sends its last change first': (site) => closeFollowsChange(site, {}),

  'a closing server sends the last change of a view first': (site) => closeFollowsChange(site, withView),

  'the answer to a page follows its change': (site) => answerFollowsChange(site, {}),

  'the answer to a page follows the change of its view': (site) => answerFollowsChange(site, withView),

  'the answer to a page follows its change behind other changes that fill several messages': async (site) => {
    site.start(() => ({ maxBufferedBytes: 1 }))
    const page = site.open(['n1'])
    page.add('first')
    await page.settle()
    Object.assign(page.link, { hasBuffer: false, bytesPerTick: 10_000 })
    const writes = recordWrites(page)
    for (let n = 0; n < 4; n++) {
      site.cluster.store('n1').dispatch(list.added('.'.repeat(70_000)))
      await site.run(40)
    }
    page.add('mine')
    await page.settle()
    equal(writes.join('').match(/mine|Answer/g), ['mine', 'Answer'])
  },

  'the answer to a caller does not wait for other pages': (site) => callersGoFirst(site, {}),

  'the answer to a caller does not wait for the views of other pages': (site) => callersGoFirst(site, withView),

  'a page that reads nothing holds up no other': (site) => stalledPageHoldsUpNoOther(site, {}),

  'a page that reads nothing holds up no other view': (site) => stalledPageHoldsUpNoOther(site, withView),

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
