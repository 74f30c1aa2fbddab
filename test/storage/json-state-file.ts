/** State files in JSON lines, as releases up to 0.8.0 wrote them. */
import { createHash } from 'node:crypto';
import { type AnyMap, type Shape, shapeOf } from '../../src/node/storage/state-shape.js';
import { toPlain } from '../../src/protocol/values/plain.js';

const plainShape = (shape: Shape): unknown => {
  if ('map' in shape) return shape;
  if ('plain' in shape) return { plain: toPlain(shape.plain) };
  return { fields: Object.fromEntries(Object.entries(shape.fields).map(([name, field]) => [name, plainShape(field)])) };
};

/** The lines before the digest. `content` is the digest of the state, which backups have. */
export const jsonLines = (head: unknown, state: unknown, content?: number): readonly string[] => {
  const maps: AnyMap[] = [];
  const front = { head, content, shape: plainShape(shapeOf(state, maps)) };
  const entries = maps.flatMap((map, number) => [...map].map(([key, value]) => [number, key, toPlain(value)]));
  return [front, ...entries].map((line) => JSON.stringify(line));
};

/** The file with this text, which may be too long for one string. */
export const jsonFileOf = (parts: readonly string[]): Buffer => {
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([bytes, Buffer.from(`${createHash('sha256').update(bytes).digest('hex')}\n`)]);
};

/** The file with these lines. */
export const jsonFile = (lines: readonly string[]): Buffer => jsonFileOf(lines.map((line) => `${line}\n`));
