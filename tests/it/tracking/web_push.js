// Replaces the parts of Web Push that need a push service or a desktop. The endpoint never gets a message.
{
  const { location, window, Notification, PushManager } = globalThis;
  let current = null;
  const keys = {
    p256dh: 'BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4',
    auth: 'BTBZMqHH6r4Tts7J_aSIgg',
  };
  Notification.requestPermission = async () => 'granted';
  PushManager.prototype.getSubscription = async () => current;
  PushManager.prototype.subscribe = async (options) => {
    const endpoint = `${location.origin}/push/1`;
    const key = btoa(String.fromCharCode(...options.applicationServerKey));
    window.vapidKey = key.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
    const unsubscribe = async () => (current = null);
    return (current = { endpoint, options, unsubscribe, toJSON: () => ({ endpoint, expirationTime: null, keys }) });
  };
  new BroadcastChannel('shown').addEventListener('message', (event) => (window.shown = event.data));
}
