import type { CallContext } from "@pi-controller/procedures";
import { fieldError } from "@pi-controller/schema";
import type { PartRestoreRequest } from "../backup.ts";
import type { ResourceStore } from "./store.ts";

type Fields = Record<string, unknown>;
type Store = Pick<ResourceStore<object, unknown>, "context"> & { readonly kind: { needsPassword?: boolean } };

/** Checks the password, if the kind needs one. @returns the input without it @throws MeshError if it is wrong */
export async function confirmed({ context, kind }: Store, input: Fields, call: CallContext): Promise<Fields> {
  if (kind.needsPassword !== true) return input;
  const { password, ...fields } = input;
  await context.confirm(password as string, call);
  return fields;
}

/** The field that a restore adds to a spec, if the kind needs a password. @throws MeshError INVALID_ARGUMENT if there is none */
export function passwordFrom({ kind }: Store, { password }: PartRestoreRequest): { password?: string } {
  if (kind.needsPassword !== true) return {};
  if (password !== undefined) return { password };
  throw fieldError(
    "Cannot restore: password",
    "password",
    "enter your own password. With pictl, add --password",
  );
}
