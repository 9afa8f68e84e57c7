// Verifies detached OpenPGP signatures (RFC 9580) of one kind: version 4, Ed25519 and SHA-512. Nodes need not have gpgv or sqv.
import { createMessage, enums, type Key, readKey, readSignature } from "openpgp";
import type { ReleaseKey } from "./key-chain.ts";

/** The library then skips its checks of time, which a Pi with a wrong clock would fail. Its types lack this value. */
const ANY_TIME = null as unknown as Date;

/** The `KeyReader` of nodes. */
export async function readReleaseKey(armoured: string): Promise<ReleaseKey | undefined> {
  // apt's sources and YAML files indent a key.
  const armoredKey = armoured.replaceAll(/^[ \t]+/gm, "");
  const key = await readKey({ armoredKey }).catch(() => undefined);
  if (key?.keyPacket.version !== 4 || key.isPrivate() || key.getAlgorithmInfo().algorithm !== "eddsaLegacy")
    return undefined;
  return {
    fingerprint: key.getFingerprint().toUpperCase(),
    armoured,
    hasSigned: (text, signature) => verify(key, text, signature).catch(() => false),
  };
}

/** Checks the packet itself, because the library's `verify` also accepts subkeys, other hashes and changed line endings. */
async function verify({ keyPacket }: Key, text: string, armoredSignature: string): Promise<boolean> {
  const [packet] = (await readSignature({ armoredSignature })).packets;
  const { binary } = enums.signature;
  if (packet?.version !== 4 || packet.signatureType !== binary || packet.hashAlgorithm !== enums.hash.sha512)
    return false;
  const { packets } = await createMessage({ binary: new TextEncoder().encode(text) });
  await packet.verify(keyPacket, binary, packets[0] ?? {}, ANY_TIME, true);
  return true;
}
