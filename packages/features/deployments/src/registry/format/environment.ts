import { isEmpty } from "@pi-controller/runtime/yaml";
import type { FunctionSpec } from "../model.ts";
import type { Field } from "./field.ts";
import { matching, read } from "./values.ts";

export type Environment = Pick<FunctionSpec, "env" | "secretEnv">;
type SecretReference = Environment["secretEnv"][string];

const MAX_VALUE_LENGTH = 16 * 1024;
const VARIABLE_NAME = /^(?!__proto__$)[A-Za-z_][\w.-]{0,127}$/;
const SECRET_NAME =
  /(?:passw(?:or)?d|passphrase|secret|token|credentials|(?:api|access|private|secret)[_.-]?key|[_.-]p(?:ass|wd))$/i;
/** A URL with a password, or a private key in PEM format. */
const SECRET_VALUE = /:\/\/[^\s/:@]*:[^\s/@]+@|-----BEGIN [A-Z ]*PRIVATE KEY-----/;
/** Switches such as `REQUIRE_TOKEN: true`, and Kubernetes' references to other variables. */
const NO_SECRET = /^(?:|true|false|yes|no|on|off|0|1)$|\$\(\w+\)/i;

export const secretName = matching(/^[a-z0-9][a-z0-9.-]{0,252}$/, "the name of a Kubernetes Secret");
const secretKey = matching(/^[\w.-]{1,253}$/, "a key of that Secret");

/**
 * Reads a function's `config`. A value is text, `{secret: NAME, key: KEY}` or `{public: TEXT}`. Every node stores packages
 * unencrypted, so text that looks like a secret is refused.
 */
export function readEnvironment(field: Field | undefined, base: Environment): Environment {
  const values = new Map<string, string | SecretReference>(
    Object.entries({ ...base.env, ...base.secretEnv }),
  );
  for (const [name, entry] of field?.entries(200) ?? []) {
    if (!VARIABLE_NAME.test(name)) entry.fail("is not a valid name for an environment variable");
    values.set(name, entry.node.kind === "map" ? readQualified(name, entry) : readText(name, entry));
  }
  const environment: Environment = { env: {}, secretEnv: {} };
  for (const [name, value] of values) {
    if (typeof value === "string") environment.env[name] = value;
    else environment.secretEnv[name] = value;
  }
  return environment;
}

export function looksSecret(name: string, value: string): boolean {
  return !NO_SECRET.test(value) && (SECRET_NAME.test(name) || SECRET_VALUE.test(value));
}

function readText(name: string, field: Field): string {
  const text = isEmpty(field.node) ? "" : field.text(MAX_VALUE_LENGTH);
  if (looksSecret(name, text)) {
    field.fail(
      "looks like a secret, and every node and user can read packages. Store it in a Kubernetes Secret and write " +
        "{secret: NAME, key: KEY}, or write {public: VALUE} if it is not a secret",
    );
  }
  return text;
}

function readQualified(name: string, field: Field): string | SecretReference {
  return field.object(
    (fields) =>
      fields.optional("public")?.text(MAX_VALUE_LENGTH) ?? {
        secret: secretName(fields.required("secret")),
        key: read(fields.optional("key"), secretKey) ?? name,
      },
  );
}
