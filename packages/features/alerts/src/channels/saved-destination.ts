import { findSecret, type OpenedSecret, PLACEHOLDER } from "@pi-controller/feature/escrow";
import type { ChannelKind, DestinationFields } from "../contract/index.ts";
import { secretDigest as digestOf, secretSchema } from "./destination.ts";

/** No name below `invalid` resolves (RFC 6761). */
const NOWHERE = `${PLACEHOLDER}.invalid`;

/** A channel's destination among a backup's secrets; a placeholder in a trial restore; undefined if it is missing. */
export function savedDestination(
  { kind, secretDigest }: { readonly kind: ChannelKind; readonly secretDigest?: string | undefined },
  secrets: readonly OpenedSecret[] | undefined,
): DestinationFields | undefined {
  const secret = findSecret(secrets, secretDigest, { schema: secretSchema, digestOf });
  if (secret === undefined) return undefined;
  if (secret === null) {
    const address = `nobody@${NOWHERE}`;
    return kind === "email"
      ? { host: NOWHERE, from: address, to: [address] }
      : { url: `https://${NOWHERE}/alerts` };
  }
  const { kind: _, ...destination } = secret.destination;
  return destination;
}
