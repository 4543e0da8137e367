// A service worker that shows the Web Push messages of journeyd. Serve it from your own site as /sw.js.

self.addEventListener('push', (event) => {
  const { title = '', body, link, image, tag } = event.data.json();
  // A repeated message has the same tag, so it replaces the first notification.
  event.waitUntil(self.registration.showNotification(title, { body, image, tag, data: { link } }));
});

self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(self.clients.openWindow(event.notification.data.link ?? '/'));
});
