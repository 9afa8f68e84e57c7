import type { Manifest } from "@pi-controller/schema";
import * as contract from "./contract.ts";
import type { PlainKind } from "./plain-kind.ts";

export const plainKinds: readonly PlainKind[] = Object.values<PlainKind>({ ...contract });

export function manifestOf(
  kinds: readonly PlainKind[],
): Pick<Manifest, "resources"> & { readonly name: "kinds" } {
  return { name: "kinds", resources: Object.fromEntries(kinds.map(({ kind, roles }) => [kind, roles])) };
}

export const manifest = manifestOf(plainKinds);
