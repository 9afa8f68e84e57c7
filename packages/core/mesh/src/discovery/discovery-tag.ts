import { hkdfSync } from "node:crypto";

/** Domain separation from other values derived from the same key. */
const DOMAIN = "pi-controller/discovery-tag/1";
const TAG_BYTES = 5;

/**
 * The tag under which peers that share a key find each other: 10 hexadecimal digits. It is visible on the
 * LAN but reveals nothing about the key (HKDF with SHA-256, RFC 5869).
 */
export function discoveryTag(key: Uint8Array): string {
  return Buffer.from(hkdfSync("sha256", key, new Uint8Array(), DOMAIN, TAG_BYTES)).toString("hex");
}
