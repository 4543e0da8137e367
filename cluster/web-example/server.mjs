// The backend of the example page. It serves the files of this directory and signs customer tokens.
//
//   WRITE_KEY=jdb_… SIGNING_SECRET=jdsign_… node cluster/web-example/server.mjs

import { createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';

const { WRITE_KEY, SIGNING_SECRET, JOURNEYD_URL = 'http://127.0.0.1:7704', PORT = 8080, CUSTOMER = 'ann' } = process.env;
const TOKEN_LIFETIME_SECONDS = 3600;
const MEDIA_TYPES = { html: 'text/html', js: 'text/javascript', css: 'text/css' };

if (!WRITE_KEY || !SIGNING_SECRET) {
  console.error('Set WRITE_KEY and SIGNING_SECRET to the two lines that `journeyctl write-key create` prints.');
  process.exit(2);
}

const encode = (json) => Buffer.from(JSON.stringify(json)).toString('base64url');

function signCustomerToken(customer) {
  const exp = Math.floor(Date.now() / 1000) + TOKEN_LIFETIME_SECONDS;
  const signed = `${encode({ alg: 'HS256', typ: 'JWT' })}.${encode({ sub: customer, exp })}`;
  return `${signed}.${createHmac('sha256', SIGNING_SECRET).update(signed).digest('base64url')}`;
}

/** Returns the media type and the body for a path. */
async function answer(path) {
  // A real backend takes the customer from its login session, and never from a parameter of the request.
  if (path === '/token') return ['text/plain', signCustomerToken(CUSTOMER)];
  if (path === '/config') {
    return ['application/json', JSON.stringify({ url: JOURNEYD_URL, writeKey: WRITE_KEY, customer: CUSTOMER })];
  }
  const [, file = 'index.html', extension = 'html'] = /^\/([\w-]+\.(html|js|css))$/.exec(path) ?? [];
  return [MEDIA_TYPES[extension], await readFile(new URL(file, import.meta.url))];
}

createServer(async (request, response) => {
  try {
    const [type, body] = await answer(request.url.split('?')[0]);
    response.writeHead(200, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' }).end(body);
  } catch {
    response.writeHead(404).end();
  }
}).listen(Number(PORT), '127.0.0.1', () => console.log(`Open http://127.0.0.1:${PORT}`));
