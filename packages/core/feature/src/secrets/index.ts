export {
  type Candidate,
  digestOfSecret,
  type KeptSecret,
  newSalt,
  type Placement,
  secretsFormat,
} from "./secret.ts";
export { Secrets, type SecretsContext } from "./secrets.ts";
