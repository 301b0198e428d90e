/* global self, caches, fetch */

// A service worker. It keeps the files of the page, so that the page opens without a server.
const files = caches.open('tickets')

const keep = () => files.then((cache) => cache.addAll(['/', '/main.js']))

self.addEventListener('install', (event) => event.waitUntil(keep()))
self.addEventListener('fetch', (event) => {
  event.respondWith(fetch(event.request).catch(() => caches.match(event.request)))
  if (event.request.mode === 'navigate') event.waitUntil(keep().catch(() => undefined)) // There may be a new version.
})
