import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Command } from '../../src/key-value/commands.js';
import { E } from '../../src/spec/prelude.js';
import { execute, executeAll, limits, type Send } from '../../src/tla/mpcal/key-value/commands.js';
import { bytesOfString, stringOfBytes } from '../../src/tla/mpcal/key-value/strings.js';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const key = bytes('k');
const increment: Command = { tag: 'increment', key, by: 1 };

/** A spec with one key. It lists its requests, and calls `afterRead` after each `get`. */
class OneKey {
  readonly requests: string[] = [];
  value: string | null;
  afterRead = (): void => undefined;

  constructor(value: string | null) {
    this.value = value;
  }

  readonly send: Send = async ([name, , ...args]) => {
    this.requests.push([name, ...args].join(' '));
    const { value } = this;
    if (name === 'get') {
      this.afterRead();
      return E.right(value);
    }
    const done = {
      put: true,
      del: value !== null,
      create: value === null,
      cas: value === args[0],
      cad: value === args[0],
    }[name];
    if (done) this.value = name === 'del' || name === 'cad' ? null : (args.at(-1) as string);
    return E.right(done);
  };
}

describe('keys and values of a compiled store', () => {
  it('survive as strings, whatever their bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), (value) => {
        const sent = Buffer.from(stringOfBytes(value)).toString();
        expect([...bytesOfString(sent)]).toEqual([...value]);
      }),
    );
    expect(stringOfBytes(bytes('grün'))).toBe('grün');
  });
});

describe('commands on a compiled store', () => {
  it.each<[string, Command]>([
    ['get', { tag: 'get', key }],
    ['put 2', { tag: 'set', key, value: bytes('2'), when: 'always' }],
    ['create 2', { tag: 'set', key, value: bytes('2'), when: 'absent' }],
    ['del', { tag: 'delete', key }],
    ['cas 1 2', { tag: 'compareAndSet', key, old: bytes('1'), value: bytes('2') }],
    ['create 2', { tag: 'compareAndSet', key, old: null, value: bytes('2') }],
  ])('take the single request "%s" if there is one', async (request, command) => {
    const spec = new OneKey('1');
    expect(E.isRight(await execute(spec.send, command))).toBe(true);
    expect(spec.requests).toEqual([request]);
  });

  it('read again if another client wrote between the read and the swap', async () => {
    const spec = new OneKey(null);
    spec.afterRead = () => {
      spec.value = '5';
    };
    expect(await execute(spec.send, increment)).toEqual(E.right({ tag: 'number', number: 6 }));
    expect(spec.requests).toEqual(['get', 'create 1', 'get', 'cas 5 6']);
  });

  it('give up on a key that changes after every read', async () => {
    const spec = new OneKey('0');
    spec.afterRead = () => {
      spec.value = String(spec.requests.length);
    };
    expect(await execute(spec.send, increment)).toMatchObject(E.left({ tag: 'Contended', known: 'not executed' }));
  });

  it('run a transaction only if the key holds the expected value', async () => {
    const spec = new OneKey('1');
    const commands: readonly Command[] = [increment, { tag: 'delete', key }];
    expect(await executeAll(spec.send, commands, [{ key, value: bytes('2') }])).toEqual(E.right(null));
    expect(await executeAll(spec.send, commands, [{ key, value: bytes('1') }])).toMatchObject(
      E.right([{ number: 2 }, { done: true }]),
    );
    expect(spec.requests).toEqual(['get', 'get', 'cad 1']);
  });

  it.each<[string, (send: Send) => Promise<unknown>]>([
    ['KeysApart', (send) => executeAll(send, [increment, { tag: 'delete', key: bytes('other') }], [])],
    ['Unsupported', (send) => executeAll(send, [increment, { tag: 'expire', key, ttlMs: 9, when: 'always' }], [])],
    ['KeyTooLong', (send) => execute(send, { tag: 'delete', key: new Uint8Array(limits.keyBytesMax + 1) })],
    ['ValueTooLarge', (send) => execute(send, { tag: 'append', key, value: new Uint8Array(limits.valueBytesMax + 1) })],
  ])('fail with %s and change nothing', async (tag, run) => {
    const spec = new OneKey('1');
    expect(await run(spec.send)).toMatchObject(E.left({ tag, known: 'not executed' }));
    expect(spec.value).toBe('1');
  });

  it('report a result of the wrong type', async () => {
    const send: Send = async () => E.right(7);
    for (const tag of ['get', 'delete'] as const)
      expect(await execute(send, { tag, key })).toMatchObject(E.left({ tag: 'WrongResult' }));
  });
});
