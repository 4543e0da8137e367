/** Verifies the signature of a webhook request and parses the request. */

import { createHmac, timingSafeEqual } from 'node:crypto';

import { invalid, SignatureError } from './errors.js';
import { SIGNATURE_TOLERANCE_DEFAULT_MS } from './limits.js';
import { readExact, revived, type Values } from './values.js';

/** A message or a call as a webhook receives it. */
export interface Delivery {
  /** The idempotency key, which is the same for all attempts. */
  effectId: string;
  kind: 'message' | 'call';
  workspace: string;
  customerId: string;
  journey: string;
  version: number;
  step: string;
  instance: number;
  createdAt: Date;
  sendBy?: Date;
  channel?: string;
  address?: string;
  content?: string;
  contentVersion?: number;
  purpose?: string;
  why?: string;
  rendered: Record<string, string>;
  traits: Values;
  input: Values;
}

const WITH_INSTANTS = ['created_at', 'send_by', 'traits', 'input'];

/**
 * Verifies the `Journeyd-Signature` header against the raw request body, and parses the body.
 *
 * @param secret The content of the connector's `secret-file`.
 * @throws SignatureError with the reason `SIGNATURE_MISSING`, `SIGNATURE_WRONG`, or `SIGNATURE_EXPIRED` beyond
 * `toleranceMs`.
 */
export function verifyWebhook(
  body: Uint8Array | string,
  signature: string | string[] | null | undefined,
  secret: Uint8Array | string,
  { toleranceMs = SIGNATURE_TOLERANCE_DEFAULT_MS } = {},
): Delivery {
  const key = Buffer.from(
    Buffer.from(secret ?? '')
      .toString('latin1')
      .replace(/[\r\n]+$/, ''),
    'latin1',
  );
  if (key.length === 0) throw invalid('secret', 'is empty, so anybody could sign');
  if (typeof body !== 'string' && !ArrayBuffer.isView(body)) {
    throw invalid('body', 'must be the bytes of the request, not the parsed body');
  }
  const parts = String(signature ?? '').split(',');
  const matches = (form: RegExp) => parts.flatMap((part) => form.exec(part.trim())?.[1] ?? []);
  const [stamps, digests] = [matches(/^t=(\d{1,15})$/), matches(/^v1=([0-9a-f]{64})$/)];
  if (stamps.length !== 1 || digests.length === 0) {
    throw new SignatureError('there is no header Journeyd-Signature of the form t=…,v1=…', 'SIGNATURE_MISSING');
  }
  const expected = createHmac('sha256', key).update(`${stamps[0]}.`).update(body).digest();
  if (!digests.some((digest) => timingSafeEqual(expected, Buffer.from(digest, 'hex')))) {
    throw new SignatureError('the signature does not match the body and the secret', 'SIGNATURE_WRONG');
  }
  if (!(Math.abs(Date.now() - Number(stamps[0]) * 1_000) <= toleranceMs)) {
    throw new SignatureError(
      `it was signed more than ${toleranceMs / 1_000} s from now: a replay, or a wrong clock`,
      'SIGNATURE_EXPIRED',
    );
  }
  const fields = Object.entries(readExact(Buffer.from(body).toString()) as Values).map(([name, value]) => [
    name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()),
    WITH_INSTANTS.includes(name) ? revived(value) : value,
  ]);
  return { rendered: {}, traits: {}, input: {}, ...Object.fromEntries(fields) };
}
