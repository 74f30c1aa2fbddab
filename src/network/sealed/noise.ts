/**
 * The Noise handshake IK (Perrin, "The Noise Protocol Framework", revision 34, section 7.5) and the cipher under its
 * keys, by noise-handshake and sodium-native. These are loaded once keys are used, so that a cluster without keys runs
 * where sodium's binary does not.
 */
import { createRequire } from 'node:module';
import { E } from '../../spec/prelude.js';

/** An X25519 key and its secret half, 32 bytes each. */
export interface KeyPair {
  readonly publicKey: Buffer;
  readonly secretKey: Buffer;
}

/** What the packages offer, as far as it is used here. */
interface NoiseState {
  e: KeyPair | null;
  readonly rs: Buffer;
  /** Set once the handshake is complete. */
  readonly tx: Buffer;
  readonly rx: Buffer;
  initialise(prologue: Uint8Array, remoteStatic?: Uint8Array): void;
  send(payload?: Uint8Array): Buffer;
  recv(message: Uint8Array): Buffer;
}
type Noise = new (pattern: 'IK', initiator: boolean, own: KeyPair) => NoiseState;
interface Sodium {
  crypto_aead_chacha20poly1305_ietf_encrypt(
    ...parts: [cipher: Uint8Array, plain: Uint8Array, ad: null, nsec: null, nonce: Uint8Array, key: Uint8Array]
  ): number;
  /** Throws where `cipher` is not what was sealed. */
  crypto_aead_chacha20poly1305_ietf_decrypt(
    ...parts: [plain: Uint8Array, nsec: null, cipher: Uint8Array, ad: null, nonce: Uint8Array, key: Uint8Array]
  ): number;
  crypto_generichash(out: Uint8Array, input: Uint8Array, key: Uint8Array): void;
}

const require = createRequire(import.meta.url);

let loaded: { readonly noise: Noise; readonly sodium: Sodium; readonly curve: Curve } | undefined;
interface Curve {
  /** Takes over `secretKey`. */
  generateKeyPair(secretKey: Buffer): KeyPair;
}

/** Loads the packages, once; `Left`: why they cannot be had, in one sentence. */
export const loadNoise = (): E.Either<string, unknown> => {
  try {
    loaded ??= {
      noise: require('noise-handshake') as Noise,
      sodium: require('sodium-native') as Sodium,
      curve: require('noise-handshake/dh') as Curve,
    };
    return E.right(undefined);
  } catch (error) {
    const why = error instanceof Error ? error.message.split('\n')[0] : String(error);
    return E.left(`encryption needs the package sodium-native, which failed to load on this machine (${why})`);
  }
};

const packages = (): NonNullable<typeof loaded> => {
  if (loaded !== undefined) return loaded;
  const problem = loadNoise();
  if (loaded === undefined) throw new Error(E.isLeft(problem) ? problem.left : 'unreachable');
  return loaded;
};

/** The pair that belongs to 32 secret bytes, which it copies. */
export const keyPairOf = (secretKey: Uint8Array): KeyPair => packages().curve.generateKeyPair(Buffer.from(secretKey));

/** Bytes of the messages of a handshake, besides their payload. */
export const noiseBytes = { hello: 96, answer: 48 } as const;

/** What sealing adds to a text. */
export const tagBytes = 16;

/** Keys that a handshake gave: for what leaves, and for what comes. */
export interface DirectedKeys {
  readonly out: Buffer;
  readonly in: Buffer;
}

/** A handshake that this side began. */
export interface Initiation {
  /** The first message. */
  readonly hello: Buffer;
  /** Takes an answer, of any bytes, any number of times; `undefined` where it is none of who has the remote key. */
  finish(answer: Uint8Array): { readonly keys: DirectedKeys; readonly payload: Buffer } | undefined;
}

/**
 * Begins a handshake with who has `remote`. `secret`: 32 random bytes, never used again. `undefined` where nobody can
 * have that key: it is of low order (RFC 7748, section 6.1), or of another length.
 */
export const initiate = (
  own: KeyPair,
  remote: Uint8Array,
  prologue: Uint8Array,
  secret: Uint8Array,
): Initiation | undefined => {
  const begin = () => {
    const state = new (packages().noise)('IK', true, own);
    state.initialise(prologue, remote);
    state.e = keyPairOf(secret);
    return { state, hello: state.send() };
  };
  const begun = E.tryCatch(begin, String);
  if (E.isLeft(begun)) return undefined;
  const { state, hello } = begun.right;
  let ready: NoiseState | undefined = state;
  return {
    hello,
    finish: (answer) => {
      // What was read of a forged answer has spoilt the state: the same bytes make the same state again.
      const trying = ready ?? begin().state;
      ready = undefined;
      try {
        // The package overwrites what it read.
        const payload = trying.recv(Buffer.from(answer));
        return { keys: { out: trying.tx, in: trying.rx }, payload };
      } catch {
        return undefined;
      }
    },
  };
};

/** A handshake that somebody else began. */
export interface Response {
  /** Who began it has the secret half of this. */
  readonly remote: Buffer;
  /** Ends it: what to send back, and the keys. `secret` as for `initiate`. */
  answer(payload: Uint8Array, secret: Uint8Array): { readonly message: Buffer; readonly keys: DirectedKeys };
}

/** Reads a first message of any bytes; `undefined` where it was not made for this key and this prologue. */
export const respond = (own: KeyPair, prologue: Uint8Array, hello: Uint8Array): Response | undefined => {
  const state = new (packages().noise)('IK', false, own);
  state.initialise(prologue);
  try {
    state.recv(Buffer.from(hello));
  } catch {
    return undefined;
  }
  return {
    remote: Buffer.from(state.rs),
    answer: (payload, secret) => {
      state.e = keyPairOf(secret);
      const message = state.send(payload);
      return { message, keys: { out: state.tx, in: state.rx } };
    },
  };
};

/** Seals `plain` into `cipher`, which is longer by `tagBytes`. No nonce may be used twice with one key. */
export const seal = (cipher: Uint8Array, plain: Uint8Array, nonce: Uint8Array, key: Uint8Array): void => {
  packages().sodium.crypto_aead_chacha20poly1305_ietf_encrypt(cipher, plain, null, null, nonce, key);
};

/** Not where intrinsics are frozen. */
const mayOmitStacks = Object.getOwnPropertyDescriptor(Error, 'stackTraceLimit')?.writable === true;

/** Opens `cipher` into `plain`; `false` where it was not sealed so. */
export const open = (plain: Uint8Array, cipher: Uint8Array, nonce: Uint8Array, key: Uint8Array): boolean => {
  // It fails by an error, whose stack would cost several times what the forger paid.
  const { stackTraceLimit } = Error;
  if (mayOmitStacks) Error.stackTraceLimit = 0;
  try {
    packages().sodium.crypto_aead_chacha20poly1305_ietf_decrypt(plain, null, cipher, null, nonce, key);
    return true;
  } catch {
    return false;
  } finally {
    if (mayOmitStacks) Error.stackTraceLimit = stackTraceLimit;
  }
};

/** A MAC of `text` under 32 secret bytes: 16 bytes. */
export const macOf = (text: Uint8Array, key: Uint8Array): Buffer => {
  const mac = Buffer.alloc(16);
  packages().sodium.crypto_generichash(mac, text, key);
  return mac;
};
