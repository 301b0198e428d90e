/* global self, caches, fetch */

// A service worker. It keeps the files of the page, so that the page opens without a server.
const files = caches.open('todos')

self.addEventListener('install', (event) => event.waitUntil(files.then((cache) => cache.addAll(['/', '/page.js']))))
self.addEventListener('fetch', (event) => event.respondWith(fetch(event.request).catch(() => caches.match(event.request))))
