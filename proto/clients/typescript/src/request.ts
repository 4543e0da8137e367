/** Refuses what protobuf would drop or empty without a word, in a request that no compiler has checked. */

import { isDate } from 'node:util/types';

import type { DescField, DescMessage } from '@bufbuild/protobuf';

import { invalid } from './errors.js';

export function checkRequest(schema: DescMessage, message: unknown, place = 'request'): void {
  if (isDate(message)) throw invalid(place, 'is a Date; give `timestampFromDate(date)` of @bufbuild/protobuf/wkt');
  if (typeof message !== 'object' || message === null) throw invalid(place, `must be a ${schema.name}`);
  for (const [name, value] of Object.entries(message)) {
    if (name.startsWith('$') || value == null) continue;
    const member = schema.members.find(({ localName }) => localName === name);
    if (!member)
      throw invalid(
        `${place}.${name}`,
        `is not a field of ${schema.name}; use ${schema.members.map(({ localName }) => localName).join(', ')}`,
      );
    if (member.kind === 'field') checkField(member, value, `${place}.${name}`);
    else if (schema.field[value.case]) checkField(schema.field[value.case]!, value.value, `${place}.${name}`);
  }
}

function checkField(field: DescField, value: unknown, place: string): void {
  if (!field.message) return;
  const items = field.fieldKind === 'message' ? [value] : Object.values(value as object);
  for (const item of items) {
    if (field.message.typeName === 'google.protobuf.Struct') checkPlain(item, place, field.localName);
    else checkRequest(field.message, item, place);
  }
}

function checkPlain(value: unknown, place: string, name: string): void {
  if (value == null || ['string', 'number', 'boolean'].includes(typeof value)) return;
  if (!['[object Object]', '[object Array]'].includes(Object.prototype.toString.call(value))) {
    throw invalid(place, `does not fit into a Struct; give \`${name}Json: toJson(…)\` in its place`);
  }
  for (const [key, item] of Object.entries(value)) checkPlain(item, `${place}.${key}`, name);
}
