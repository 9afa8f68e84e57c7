import { createCipheriv, hkdfSync, randomBytes, timingSafeEqual } from "node:crypto";
import { PROTOCOL } from "@pi-controller/schema";

/** Each side sends a random salt in the clear, which makes the connection's keystreams unique. */
export const SALT_BYTES = 32;
const MARK_BYTES = 16;
/** Size of the dialler's first message. */
export const HELLO_BYTES = SALT_BYTES + MARK_BYTES;
const KEY_BYTES = 32;
/** OpenSSL's ChaCha20 takes the block counter and nonce as one IV. Zero is safe because no key is reused. */
const FIRST_BLOCK = Buffer.alloc(16);

/** The stream cipher for one direction of a connection. Encryption and decryption are the same XOR. */
export interface NetworkCipher {
  /** Encrypts or decrypts the next bytes of the stream. */
  update(bytes: Uint8Array): Uint8Array;
}

/** Creates the dialler's hello, and the cipher for everything that it sends afterwards. */
export function beginCipher(networkKey: Uint8Array): {
  readonly hello: Uint8Array;
  readonly cipher: NetworkCipher;
} {
  const salt = randomBytes(SALT_BYTES);
  const { key, mark } = diallerSecrets(networkKey, salt);
  return { hello: Buffer.concat([salt, mark]), cipher: cipherOf(key) };
}

/**
 * Identifies the key that a dialler used.
 *
 * @param hello HELLO_BYTES bytes
 * @param accepted keys to try, in order
 * @returns undefined if none matches
 */
export function recogniseKey(
  hello: Uint8Array,
  accepted: readonly Uint8Array[],
): { readonly networkKey: Uint8Array; readonly cipher: NetworkCipher } | undefined {
  const salt = hello.subarray(0, SALT_BYTES);
  for (const networkKey of accepted) {
    const { key, mark } = diallerSecrets(networkKey, salt);
    if (timingSafeEqual(mark, hello.subarray(SALT_BYTES))) return { networkKey, cipher: cipherOf(key) };
  }
  return undefined;
}

/**
 * The cipher for the listener-to-dialler direction.
 *
 * @param diallerSalt combined with `listenerSalt`, so that neither side can force the other to reuse a key
 */
export function answerCipher(
  networkKey: Uint8Array,
  diallerSalt: Uint8Array,
  listenerSalt: Uint8Array,
): NetworkCipher {
  const salt = Buffer.concat([diallerSalt, listenerSalt]);
  return cipherOf(derive(networkKey, salt, "listener to dialler", KEY_BYTES));
}

function diallerSecrets(
  networkKey: Uint8Array,
  salt: Uint8Array,
): { readonly key: Uint8Array; readonly mark: Uint8Array } {
  const bytes = derive(networkKey, salt, "dialler to listener", KEY_BYTES + MARK_BYTES);
  return { key: bytes.subarray(0, KEY_BYTES), mark: bytes.subarray(KEY_BYTES) };
}

function cipherOf(key: Uint8Array): NetworkCipher {
  return createCipheriv("chacha20", key, FIRST_BLOCK);
}

/** HKDF-SHA256, RFC 5869. The protocol number makes a peer with another one a stranger. */
function derive(networkKey: Uint8Array, salt: Uint8Array, direction: string, bytes: number): Uint8Array {
  const info = `pi-controller protocol ${PROTOCOL}, ${direction}`;
  return new Uint8Array(hkdfSync("sha256", networkKey, salt, info, bytes));
}
