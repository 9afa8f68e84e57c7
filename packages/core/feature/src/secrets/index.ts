export {
  keyOfCopy,
  type OpenedSecret,
  openedSecretSchema,
  PLACEHOLDER,
  type Plaintext,
  type RecoveryKeys,
  type SealedCopy,
  sealedCopiesCollection,
  sealedCopySchema,
} from "./sealed-copy.ts";
export { dataKeyOf, openData, type SealedData, sealData, sealedDataSchema } from "./sealed-data.ts";
export { Sealer, type SealerContext } from "./sealer.ts";
export {
  type Candidate,
  digestOfSecret,
  type KeptSecret,
  newSalt,
  type Placement,
  secretsFormat,
} from "./secret.ts";
export { Secrets, type SecretsContext } from "./secrets.ts";
