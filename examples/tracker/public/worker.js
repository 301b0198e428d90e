/* global self, caches, fetch, setTimeout */

// A service worker. It keeps the files of the page, so that the page opens without a server.
const keep = async () => {
  const [cache, html] = await Promise.all([caches.open('tracker'), fetch('/').then((response) => response.text())])
  const paths = ['/', ...(html.match(/\/assets\/[^"]+/g) ?? [])]
  await cache.addAll(paths)
  for (const file of await cache.keys()) if (!paths.some((path) => file.url === self.origin + path)) await cache.delete(file)
}

/** A replica that hangs takes the request and never answers. After this time, the page opens from the cache. */
const patienceMs = 3_000

const respond = async (request) => {
  const kept = await caches.match(request, { ignoreSearch: true })
  if (kept === undefined) return fetch(request)
  if (request.mode !== 'navigate') return kept // The name of an asset changes with its content.
  const fresh = fetch(request).then(
    (response) => (response.status < 500 ? response : kept),
    () => kept,
  )
  return Promise.race([fresh, new Promise((resolve) => setTimeout(resolve, patienceMs, kept))])
}

self.addEventListener('install', (event) => event.waitUntil(keep()))
self.addEventListener('fetch', (event) => {
  event.respondWith(respond(event.request))
  if (event.request.mode === 'navigate') event.waitUntil(keep().catch(() => undefined)) // There may be a new version.
})
