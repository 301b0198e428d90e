import { equal } from './equal.js'
import { list, type Site, type Story } from './site.js'

/** Ann's page at a site that also admits visitors. */
const logIn = async (site: Site) => {
  const writers: Array<string | null> = []
  site.start(() => ({
    authenticate: (token) => !token?.startsWith('wrong') && (token === 'expired' || (token?.split('.')[0] ?? true)),
    view: (state) => state,
    mayDispatch: (_, user) => writers.push(user?.id ?? null) > 0,
  }))
  const login: { token: string | null } = { token: 'ann' }
  const page = site.open(['n1'], { token: () => login.token })
  await page.settle()
  const renew = async (token: string | null) => {
    login.token = token
    const [{ _tag }] = await Promise.all([page.renewToken(), site.run(500)])
    return [_tag, page.status.getState().user]
  }
  const cut = (token: string | null, ms: number) => {
    login.token = token
    page.link.cut()
    return site.run(ms)
  }
  return { page, writers, renew, cut }
}

const waitForLogin =
  (token: string | null): Story =>
  async (site) => {
    const { page, writers, renew, cut } = await logIn(site)
    await cut(token, 100)
    page.add('a')
    await site.run(20_000)
    equal([page.endings, page.reasons.at(-1)], [{}, 'The token names no user.'])
    equal([await renew('ann'), page.endings, writers], [['Following', 'ann'], { a: 'Reduced' }, ['ann']])
  }

/** The token changes while a command waits for the first welcome. `writers` is empty if that must be refused. */
const changeToken =
  (first: string, next: string, how: 'retry' | 'renewal', writers: ReadonlyArray<string>): Story =>
  async (site) => {
    const server = await logIn(site)
    const tokens = [first]
    const page = site.open(['n1'], { token: () => tokens.shift() ?? next })
    page.add('a')
    await site.run(20)
    if (how === 'renewal') void page.renewToken()
    else page.link.cut()
    await page.settle()
    equal([page.endings, server.writers], [{ a: writers.length > 0 ? 'Reduced' : 'Refused' }, writers])
  }

/** A page makes a command under a token that names no user any more. A minute later, a retry finds Ben's token. */
const replaceEndedToken =
  (ended: string, network: 'online' | 'offline', writers: ReadonlyArray<string>): Story =>
  async (site) => {
    const server = await logIn(site)
    const login = { token: ended }
    const page = site.open(['n1'], { token: () => login.token })
    if (network === 'offline') page.link.rewrite = () => null
    page.add('a')
    await site.run(60_000)
    login.token = 'ben'
    page.link.rewrite = (text) => text
    await site.run(30_000)
    equal([page.endings, server.writers], [{ a: writers.length > 0 ? 'Reduced' : 'Refused' }, writers])
  }

/** Gives the global object the events of a window. The returned function dispatches one. */
const actAsWindow = (site: Site) => {
  const target = new EventTarget()
  for (const name of ['addEventListener', 'removeEventListener'] as const) {
    Reflect.set(globalThis, name, target[name].bind(target))
    site.lifetime.add(() => Reflect.deleteProperty(globalThis, name))
  }
  return (type: string) => target.dispatchEvent(new Event(type))
}

export const loginStories: Readonly<Record<string, Story>> = {
  'a command waits for its user while the token is missing': waitForLogin(null),
  'a command waits for its user while the token counts as that of a visitor': waitForLogin('expired'),

  'an early command is refused if a retry finds another user': changeToken('ann', 'ben', 'retry', []),
  'an early command survives a token that a retry refreshes': changeToken('ann.1', 'ann.2', 'retry', ['ann']),
  'an early command survives a token that a renewal refreshes': changeToken('ann.1', 'ann.2', 'renewal', ['ann']),
  'an early command is refused if its first token has ended': changeToken('wrong', 'ben', 'retry', []),
  'an early command is refused if a login replaces a token that has ended': changeToken('wrong', 'ben', 'renewal', []),
  'an early command is refused if the page has opened with an expired token': replaceEndedToken('wrong', 'online', []),
  'an early command is refused if its token has ended while the page was offline': replaceEndedToken('wrong', 'offline', []),
  'an early command is refused if its token has become that of a visitor offline': replaceEndedToken('expired', 'offline', []),

  'an early command is refused if each try has found another expired token': async (site) => {
    await logIn(site)
    const tokens = [1, 2, 3, 4, 5].map((n) => `wrong.${n}`)
    const page = site.open(['n1'], { token: () => tokens.shift() ?? 'ann' })
    await site.run(20_000)
    equal(page.status.getState().user, null)
    page.add('a')
    await site.run(60_000)
    equal(page.endings, { a: 'Refused' })
  },

  'an empty token counts as missing': replaceEndedToken('', 'offline', ['ben']),

  'a command survives a failed login of its user': async (site) => {
    const { page, renew, cut } = await logIn(site)
    await cut(null, 100)
    page.add('a')
    equal([await renew('wrong'), await renew('ann.2'), page.endings], [['Waiting', 'ann'], ['Following', 'ann'], { a: 'Reduced' }])
  },

  'a command after a logout without `renewToken` does not delay that': async (site) => {
    const { page, writers, cut } = await logIn(site)
    await cut(null, 1_500)
    page.add('a')
    await site.run(7_000)
    equal([page.endings, writers, page.status.getState().user], [{ a: 'Refused' }, [], null])
  },

  'a page loads its view from a server that has lost its majority': async (site) => {
    const { page: first } = await logIn(site)
    first.add('a')
    await first.settle()
    site.cluster.network.isolate('n1')
    const page = site.open(['n1'], { token: 'ann' })
    await site.run(3_000)
    equal(page.getState().list, ['a'])
  },

  'a page without commands keeps its user for some tries, and then becomes a visitor': async (site) => {
    const { page, cut } = await logIn(site)
    await cut(null, 3_000)
    equal(page.status.getState().user, 'ann')
    await page.settle()
    equal(page.status.getState().user, null)
  },

  '`renewToken` follows a logout and a login, and sends no command as the next user': async (site) => {
    const { page, writers, renew, cut } = await logIn(site)
    await cut(null, 100)
    page.add('of ann')
    equal(await renew(null), ['Following', null])
    equal(await renew('ben'), ['Following', 'ben'])
    page.add('of ben')
    await page.settle()
    equal([page.endings, writers], [{ 'of ann': 'Refused', 'of ben': 'Reduced' }, ['ben']])
    page.close()
    equal(await page.renewToken(), { _tag: 'Waiting', reason: 'The page was closed.' })
  },

  'a token that is missing after a renewal has found one is not a logout': async (site) => {
    const { page, cut } = await logIn(site)
    page.link.isDeaf = true
    void page.renewToken()
    page.add('a')
    await site.run(500)
    page.link.isDeaf = false
    await cut(null, 2_000)
    equal([page.endings, page.status.getState().user], [{}, 'ann'])
  },

  'the first command does not go out as that of a visitor because one token is missing': async (site) => {
    const { writers } = await logIn(site)
    const tokens = [null, 'ben']
    const page = site.open(['n1'], { token: () => tokens.shift() })
    page.add('a')
    await page.settle()
    equal(writers, ['ben'])
  },

  'a command from before the first welcome does not go out with a renewed token': async (site) => {
    const { writers } = await logIn(site)
    const tokens = ['ann', 'ben']
    const page = site.open(['n1'], { token: () => tokens.shift() })
    page.link.isDeaf = true
    page.add('of ann')
    await site.run(500)
    page.link.isDeaf = false
    await Promise.all([page.renewToken(), page.settle()])
    equal([page.endings, writers], [{ 'of ann': 'Refused' }, []])
  },

  'a renewal with the token of a visitor is a logout': async (site) => {
    const { renew } = await logIn(site)
    equal(await renew('expired'), ['Following', null])
  },

  'a command is refused if the token stays missing': async (site) => {
    const { page, writers, cut } = await logIn(site)
    await cut(null, 100)
    page.add('a')
    await site.run(40_000)
    equal([page.endings, writers, page.status.getState().user], [{ a: 'Refused' }, [], null])
  },

  'a command of a user whom no server has seen does not go out as the former user': async (site) => {
    const { writers } = await logIn(site)
    const tokens = ['ann', 'ben', 'ann']
    const page = site.open(['n1'], { token: () => tokens.shift() })
    await page.settle()
    page.link.isDeaf = true
    void page.renewToken()
    await site.run(500)
    page.add('of ben')
    page.link.isDeaf = false
    await Promise.all([page.renewToken(), page.settle()])
    page.add('of ann')
    await page.settle()
    equal([page.endings, writers], [{ 'of ben': 'Refused', 'of ann': 'Reduced' }, ['ann']])
  },

  'a renewal refuses the commands of the first token, though a retry has found the next one already': async (site) => {
    const { writers } = await logIn(site)
    const tokens = ['ann']
    const page = site.open(['n1'], { token: () => tokens.shift() ?? 'ben' })
    page.link.isDeaf = true
    page.add('of ann')
    await site.run(30_000)
    page.link.isDeaf = false
    await Promise.all([page.renewToken(), page.settle()])
    equal([page.endings, writers], [{ 'of ann': 'Refused' }, []])
  },

  'a tab that wakes up keeps a sound socket, and replaces a dead one after one heartbeat': async (site) => {
    const dispatch = actAsWindow(site)
    const { page } = await logIn(site)
    dispatch('visibilitychange')
    await site.run(12_000)
    page.link.isDeaf = true
    await site.run(12_000)
    equal(page.reasons, [])
    dispatch('visibilitychange')
    await site.run(1_100)
    equal(page.reasons, ['The server is silent.'])
  },

  'a page that is online again does not wait for its backoff': async (site) => {
    const dispatch = actAsWindow(site)
    site.start()
    const page = site.open(['n1'], { reconnectMs: { min: 60_000, max: 60_000 } })
    await page.settle()
    page.link.cut()
    await site.run(500)
    dispatch('online')
    await site.run(500)
    equal([page.connection.getState()._tag, page.reasons.length], ['Following', 1])
  },

  'a long command names the limit that applies': async (site) => {
    const { page } = await logIn(site)
    const message = await page
      .dispatch(list.added('x'.repeat(70_000)))
      .result()
      .then(String, String)
    equal(/max\w+Bytes/.exec(message)?.[0], 'maxMessageBytes')
  },
}
