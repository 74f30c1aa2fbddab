/**
 * The Noise IK handshake (Perrin, "The Noise Protocol Framework", revision 34, section 7.5) and its cipher, from
 * noise-handshake and sodium-native. Both load lazily, so an unencrypted cluster also runs on platforms without
 * sodium's binary.
 */

import { createRequire } from 'node:module';
import { codeUrl, isBundled } from '../../spec/bundled.js';
import { E } from '../../spec/prelude.js';

/** An X25519 key pair. Each key has 32 bytes. */
export interface KeyPair {
  readonly publicKey: Buffer;
  readonly secretKey: Buffer;
}

/** The parts of the packages' APIs that this module uses. */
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
  /** Throws if `cipher` fails authentication. */
  crypto_aead_chacha20poly1305_ietf_decrypt(
    ...parts: [plain: Uint8Array, nsec: null, cipher: Uint8Array, ad: null, nonce: Uint8Array, key: Uint8Array]
  ): number;
  crypto_generichash(out: Uint8Array, input: Uint8Array, key: Uint8Array): void;
}

const require = createRequire(codeUrl);

let loaded: { readonly noise: Noise; readonly sodium: Sodium; readonly curve: Curve } | undefined;
interface Curve {
  /** Takes ownership of `secretKey`. */
  generateKeyPair(secretKey: Buffer): KeyPair;
}

/** Loads the packages once. `Left` says in one sentence why that failed. */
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
    if (isBundled)
      return E.left(
        `encryption needs the packages noise-handshake and sodium-native, which cannot be bundled: install them beside the bundle (${why})`,
      );
    return E.left(`encryption needs the package sodium-native, which failed to load on this machine (${why})`);
  }
};

const packages = (): NonNullable<typeof loaded> => {
  if (loaded !== undefined) return loaded;
  const problem = loadNoise();
  if (loaded === undefined) throw new Error(E.isLeft(problem) ? problem.left : 'unreachable');
  return loaded;
};

/** Derives a key pair from a copy of a 32-byte secret key. */
export const keyPairOf = (secretKey: Uint8Array): KeyPair => packages().curve.generateKeyPair(Buffer.from(secretKey));

/** The sizes of the handshake messages, excluding their payload. */
export const noiseBytes = { hello: 96, answer: 48 } as const;

/** The size of the authentication tag. */
export const tagBytes = 16;

/** The session keys from a handshake, one for each direction. */
export interface DirectedKeys {
  readonly out: Buffer;
  readonly in: Buffer;
}

/** A handshake that this side began. */
export interface Initiation {
  /** The first message. */
  readonly hello: Buffer;
  /** Processes an untrusted answer. Returns `undefined` if it is not authentic, and may then be called again. */
  finish(answer: Uint8Array): { readonly keys: DirectedKeys; readonly payload: Buffer } | undefined;
}

/**
 * Starts a handshake with the owner of the public key `remote`. `secret` must be 32 random bytes that are never reused.
 * Returns `undefined` if `remote` has the wrong length or is of low order (RFC 7748, section 6.1).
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
      // A forged answer corrupts the handshake state, so rebuild it. The same inputs give the same state.
      const trying = ready ?? begin().state;
      ready = undefined;
      try {
        // Pass a copy, because the package overwrites its input.
        const payload = trying.recv(Buffer.from(answer));
        return { keys: { out: trying.tx, in: trying.rx }, payload };
      } catch {
        return undefined;
      }
    },
  };
};

/** A handshake that the peer initiated. */
export interface Response {
  /** The initiator's public key. */
  readonly remote: Buffer;
  /** Completes the handshake, and returns the reply and the session keys. `secret` is as for `initiate`. */
  answer(payload: Uint8Array, secret: Uint8Array): { readonly message: Buffer; readonly keys: DirectedKeys };
}

/** Parses an untrusted hello. Returns `undefined` unless it was made for this key pair and prologue. */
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

/** Encrypts and authenticates `plain` into `cipher`, which is `tagBytes` longer. Never reuse a nonce with a key. */
export const seal = (cipher: Uint8Array, plain: Uint8Array, nonce: Uint8Array, key: Uint8Array): void => {
  packages().sodium.crypto_aead_chacha20poly1305_ietf_encrypt(cipher, plain, null, null, nonce, key);
};

/** False under `--frozen-intrinsics`. */
const mayOmitStacks = Object.getOwnPropertyDescriptor(Error, 'stackTraceLimit')?.writable === true;

/** Decrypts `cipher` into `plain`. Returns `false` if authentication fails. */
export const open = (plain: Uint8Array, cipher: Uint8Array, nonce: Uint8Array, key: Uint8Array): boolean => {
  // Sodium throws on a forgery, and capturing the stack would cost us several times the attacker's effort.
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

/** The 16-byte MAC of `text` under a 32-byte secret key. */
export const macOf = (text: Uint8Array, key: Uint8Array): Buffer => {
  const mac = Buffer.alloc(16);
  packages().sodium.crypto_generichash(mac, text, key);
  return mac;
};
