/** Maelstrom's lin-kv workload: read, write and compare-and-set on keyed registers. */
import { E } from '../../spec/prelude.js';

/** The store operations that the workload needs. Keys and values are JSON text. */
export interface TextStore {
  get(key: string): Promise<E.Either<StoreFailure, string | null>>;
  set(key: string, value: string): Promise<E.Either<StoreFailure, unknown>>;
  compareAndSet(key: string, old: string | null, value: string): Promise<E.Either<StoreFailure, boolean>>;
}

/** A failed request. `known` says whether it was executed. */
export interface StoreFailure {
  readonly message: string;
  readonly known?: 'unknown' | 'not executed' | 'executed';
}

type Body = Readonly<Record<string, unknown>>;

/** Maelstrom's error codes. After `timeout` the outcome is unknown. The others mean that nothing changed. */
const codes = { timeout: 0, notSupported: 10, unavailable: 11, malformed: 12, noKey: 20, otherValue: 22 } as const;

const error = (code: keyof typeof codes, text: string): Body => ({ type: 'error', code: codes[code], text });

const failed = ({ message, known }: StoreFailure): Body =>
  error(known === 'not executed' ? 'unavailable' : 'timeout', message);

/** Executes a request, and returns the body of its reply. */
export const answerTo = async (store: TextStore, { type, key, value, from, to, ...more }: Body): Promise<Body> => {
  if (key === undefined) return error('malformed', 'the request has no key');
  const name = JSON.stringify(key);
  switch (type) {
    case 'read': {
      const got = await store.get(name);
      if (E.isLeft(got)) return failed(got.left);
      if (got.right === null) return error('noKey', 'there is no such key');
      return { type: 'read_ok', value: JSON.parse(got.right) as unknown };
    }
    case 'write': {
      const done = await store.set(name, JSON.stringify(value ?? null));
      return E.isLeft(done) ? failed(done.left) : { type: 'write_ok' };
    }
    case 'cas': {
      const wanted = JSON.stringify(to ?? null);
      const done = await store.compareAndSet(name, JSON.stringify(from ?? null), wanted);
      if (E.isLeft(done)) return failed(done.left);
      if (done.right) return { type: 'cas_ok' };
      const made = more.create_if_not_exists === true ? await store.compareAndSet(name, null, wanted) : E.right(false);
      if (E.isLeft(made)) return failed(made.left);
      return made.right ? { type: 'cas_ok' } : await whyNot(store, name);
    }
    default:
      return error('notSupported', `unsupported operation ${String(type)}: lin-kv has read, write and cas`);
  }
};

/** Reads the key after a failed compare-and-set, to distinguish a missing key from a different value. */
const whyNot = async (store: TextStore, name: string): Promise<Body> => {
  const got = await store.get(name);
  if (E.isRight(got) && got.right === null) return error('noKey', 'there is no such key');
  return error('otherValue', 'the key has a different value');
};
