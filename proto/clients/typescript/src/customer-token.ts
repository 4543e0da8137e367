/** Signs customer tokens, with which a browser key can send events for one customer. */

import { createHmac } from 'node:crypto';

import { invalid } from './errors.js';
import { type Id, idText } from './event.js';
import { TOKEN_LIFETIME_DEFAULT_MS, TOKEN_LIFETIME_MAX_MS } from './limits.js';

/**
 * Signs a token that lets a web page or an app send events for `customerId` for `lifetimeMs`. The page sends the token
 * in `context.journeyd.token`.
 *
 * @param signingSecret The signing secret of the browser key, which must stay on your backend.
 */
export function signCustomerToken(
  signingSecret: string,
  customerId: Id,
  { lifetimeMs = TOKEN_LIFETIME_DEFAULT_MS } = {},
): string {
  if (typeof signingSecret !== 'string' || !signingSecret.trim().startsWith('jdsign_')) {
    throw invalid('signingSecret', 'must be the signing secret of a browser key, which starts with jdsign_');
  }
  const sub = idText(customerId, 'customerId');
  if (!sub) throw invalid('customerId', 'is empty');
  if (!(typeof lifetimeMs === 'number' && lifetimeMs > 0 && lifetimeMs <= TOKEN_LIFETIME_MAX_MS)) {
    throw invalid('lifetimeMs', 'must be more than 0 and at most 24 hours');
  }
  const parts = [
    { alg: 'HS256', typ: 'JWT' },
    { exp: Math.floor((Date.now() + lifetimeMs) / 1_000), sub },
  ];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${createHmac('sha256', signingSecret.trim()).update(signed).digest('base64url')}`;
}
