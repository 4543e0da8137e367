/** Cuts what is to be sent into requests that a node takes. */

import { BATCH_ITEMS_MAX, BATCH_SIZE_BYTES_MAX } from './limits.js';

/** In order, by number and by bytes. What is too large for a batch goes alone. */
export function* batches<Item>(items: Iterable<Item>, sizeOf: (item: Item) => number): Generator<Item[]> {
  let batch: Item[] = [];
  let sizeBytes = 0;
  for (const item of items) {
    const more = sizeOf(item);
    if (batch.length === BATCH_ITEMS_MAX || (batch.length > 0 && sizeBytes + more > BATCH_SIZE_BYTES_MAX)) {
      yield batch;
      [batch, sizeBytes] = [[], 0];
    }
    batch.push(item);
    sizeBytes += more;
  }
  if (batch.length > 0) yield batch;
}

/** The bytes of a message's texts; what else it holds fits into the room that a batch leaves. */
export function sizeOfTexts(message: object): number {
  let sizeBytes = 0;
  for (const field of Object.values(message)) if (typeof field === 'string') sizeBytes += Buffer.byteLength(field);
  return sizeBytes;
}
