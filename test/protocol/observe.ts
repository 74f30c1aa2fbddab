/** Everything that a program can find out about a value, as a list of lines. */
import { hash } from 'node:crypto';
import { MapValue } from '../../src/protocol/maps/map-value.js';

const textOf = (value: unknown): string => {
  if (typeof value === 'number') return Buffer.from(Float64Array.of(value).buffer).toString('hex');
  const text = String(value);
  return `${typeof value} ${text.length > 40 ? hash('md5', Buffer.from(text, 'utf16le')) : JSON.stringify(text)}`;
};

/** `known` holds the objects with which the program can compare the parts of `root`. */
export const observe = (root: unknown, known: ReadonlySet<unknown> = new Set()): readonly string[] => {
  const lines: string[] = [];
  const numbers = new Map<unknown, number>();
  const identity = (value: object): string => {
    if (!numbers.has(value)) numbers.set(value, numbers.size);
    return known.has(value) ? 'known' : `#${numbers.get(value)}`;
  };
  const visit = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return void lines.push(textOf(value));
    const kind = Object.getPrototypeOf(value)?.constructor.name;
    lines.push(`${identity(value)} ${kind} ${Object.isExtensible(value) ? 'extensible' : 'closed'}`);
    if (value instanceof Uint8Array) {
      const { buffer, byteOffset } = value;
      lines.push(`${identity(buffer)} ${byteOffset} ${hash('md5', new Uint8Array(buffer))} ${'extra' in value}`);
    } else if (value instanceof MapValue) {
      lines.push(`${'extra' in value}`);
      for (const entry of value) entry.forEach(visit);
    } else
      for (const key of Reflect.ownKeys(value)) {
        const { value: _, get, set: _set, ...flags } = Object.getOwnPropertyDescriptor(value, key);
        lines.push(`${textOf(key)} ${get !== undefined} ${Object.values(flags)}`);
        visit(value[key]);
      }
  };
  visit(root);
  return lines;
};
