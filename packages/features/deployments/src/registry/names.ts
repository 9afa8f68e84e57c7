import { hash } from "node:crypto";

/** Two names and a suffix have to fit into the 63 characters of a Kubernetes name. */
export const MAX_NAME_LENGTH = 30;
const HASH_LENGTH = 6;

/** Turns a key such as `Record.echo` into a DNS label such as `record-echo`. A valid name is returned unchanged. */
export function nameOf(key: string): string {
  const name = key
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replace(/-$/, "");
  if (name.length <= MAX_NAME_LENGTH) return name;
  const start = name.slice(0, MAX_NAME_LENGTH - HASH_LENGTH - 1).replace(/-$/, "");
  return `${start}-${hash("sha256", name).slice(0, HASH_LENGTH)}`;
}
