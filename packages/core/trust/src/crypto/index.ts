export { boxKey, sealTo } from "./box.ts";
export {
  fingerprintOf,
  grouped,
  newSetupCode,
  newTokenId,
  newUserId,
  normaliseCrockford,
  parseSetupCode,
  randomCrockford,
} from "./codes.ts";
export {
  inDomain,
  privateKeyOfSeed,
  publicKeyFromRaw,
  publicKeyOfSeed,
  SIGNATURE_BYTES,
  signWith,
  verifyEncodedSignature,
  verifySignature,
} from "./ed25519.ts";
export { fromBase64Url, toBase64Url, utf8 } from "./encoding.ts";
export { equalBytes, type Hasher, newSalt, PasswordHasher } from "./password.ts";
export {
  joinTokenSigningKey,
  type NodeKey,
  nodeKeyOf,
  publicKeyOfNode,
  selfReportSigner,
  signingKey,
  userBoxSecret,
  userKeysOf,
} from "./signing-keys.ts";
export { deriveKey, seal, unseal } from "./symmetric.ts";
export {
  formatApiToken,
  formatJoinToken,
  type JoinTokenSecret,
  moveTokenLabel,
  newSeed,
  parseApiToken,
  parseJoinToken,
} from "./tokens.ts";
