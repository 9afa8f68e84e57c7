import { digestOfSecret, type OpenedSecret, PLACEHOLDER } from "@pi-controller/feature/secrets";
import { parseJson } from "@pi-controller/schema";
import type { SecretsBinding, SecretValues } from "../contract/attachments.ts";
import { hasAllPieces, joinPieces } from "../migrations/shares.ts";
import { bundleSchema } from "./messages.ts";

/** @returns the values that the job was signed with; placeholders in a trial restore; undefined if the backup lacks them */
export function savedValues(
  jobId: string,
  { digest, names }: Pick<SecretsBinding, "digest" | "names">,
  secrets: readonly OpenedSecret[],
): SecretValues | undefined {
  const copies = secrets.filter((each) => each.digest === digest);
  const whole = copies.filter(({ piece }) => piece === undefined);
  if (whole.length === 0 && !hasAllPieces(copies)) return undefined;
  if (copies.some(({ content }) => content === null))
    return Object.fromEntries(names.map((name) => [name, PLACEHOLDER]));
  const texts = whole.map(({ content }) => Buffer.from(content ?? "", "base64").toString());
  const text = texts.find((each) => digestOfSecret(each) === digest) ?? joinPieces(copies, digest);
  const bundle = bundleSchema.safeParse(parseJson(text ?? "")).data;
  // Digests are public, so another job could name these secrets.
  return bundle?.jobId === jobId ? bundle.values : undefined;
}
