/* global self, caches, fetch */

// A service worker. It keeps the files of the page, so that the page opens without a server.
const keep = async () => {
  const [cache, html] = await Promise.all([caches.open('tracker'), fetch('/').then((response) => response.text())])
  const paths = ['/', ...(html.match(/\/assets\/[^"]+/g) ?? [])]
  await cache.addAll(paths)
  for (const file of await cache.keys()) if (!paths.some((path) => file.url === self.origin + path)) await cache.delete(file)
}

self.addEventListener('install', (event) => event.waitUntil(keep()))
self.addEventListener('fetch', (event) => {
  event.respondWith(fetch(event.request).catch(() => caches.match(event.request, { ignoreSearch: true })))
  if (event.request.mode === 'navigate') event.waitUntil(keep().catch(() => undefined)) // There may be a new version.
})
