// The functions that a client needs to create an API token, without loading the rest of this package.
export { publicKeyOfSeed } from "./ed25519.ts";
export { toBase64Url } from "./encoding.ts";
export { formatApiToken, newSeed } from "./tokens.ts";
