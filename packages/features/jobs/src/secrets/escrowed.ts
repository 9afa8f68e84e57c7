// Jobs' secrets in the escrow. A keeper hands in only the parts of its share, so a backup brings them together on no node.
import { type HeldSecret, type OpenedSecret, PLACEHOLDER } from "@pi-controller/feature/escrow";
import { readPayload } from "@pi-controller/mesh";
import type { SecretsBinding, SecretValues } from "../contract/attachments.ts";
import { bundleSchema, type Deposit } from "./messages.ts";
import { combine, PART_COUNT, type Share, split } from "./shares.ts";

export function heldOf({ digest, share }: Pick<Deposit, "digest" | "share">): HeldSecret[] {
  const whole = combine([share], digest);
  if (whole !== undefined) return [{ digest, content: whole }];
  return share.flatMap((part, piece) =>
    part === null ? [] : [{ digest, piece, content: Buffer.from(part, "base64") }],
  );
}

/** @returns the values that the job was signed with; placeholders in a trial restore; undefined if the backup lacks them */
export function savedValues(
  jobId: string,
  { digest, names }: Pick<SecretsBinding, "digest" | "names">,
  secrets: readonly OpenedSecret[],
): SecretValues | undefined {
  const copies = secrets.filter((each) => each.digest === digest);
  const pieces = new Set(copies.map(({ piece }) => piece));
  if (!pieces.has(undefined) && pieces.size < PART_COUNT) return undefined;
  if (copies.some(({ content }) => content === null))
    return Object.fromEntries(names.map((name) => [name, PLACEHOLDER]));
  for (const candidate of candidatesAmong(copies)) {
    const bytes = combine([candidate], digest);
    const bundle = bytes && readPayload(bundleSchema, bytes);
    // Digests are public, so another job could name these secrets.
    if (bundle?.jobId === jobId) return bundle.values;
  }
  return undefined;
}

/** Every way to put the secrets together, since a copy may be forged or outdated. */
function* candidatesAmong(copies: readonly OpenedSecret[]): Generator<Share> {
  const contentsOf = (wanted?: number): string[] =>
    copies.flatMap(({ content, piece }) => (piece === wanted ? (content ?? []) : []));
  for (const whole of contentsOf()) yield split(Buffer.from(whole, "base64"));
  for (const first of contentsOf(0))
    for (const second of contentsOf(1)) for (const third of contentsOf(2)) yield [first, second, third];
}
