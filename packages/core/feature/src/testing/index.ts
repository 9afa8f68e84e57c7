export { TestSignatures } from "./test-signatures.ts";
