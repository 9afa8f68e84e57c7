// Any member can write to a node's document. The node seals its copy of its devices, so that it can repair its file from there.
import { hash } from "node:crypto";
import {
  type CollectionDefinition,
  canonicalJson,
  defineCollection,
  type ReadonlyCollection,
} from "@pi-controller/document";
import * as z from "zod";
import type { DevicesContext } from "../ports.ts";
import { devicesCollection, type StoredDevice } from "../records.ts";

export const SEAL_KEY = "latest";

/** In each node's document, under `SEAL_KEY`: the digest of its devices, which only that node can encrypt and decrypt. */
export const sealsCollection = defineCollection({
  name: "device-seal",
  backup: { omitted: "derived" },
  schema: z.object({ sealed: z.string().max(1_024) }),
});

type Components = Pick<DevicesContext, "documents" | "vault">;
type Copies = Pick<ReadonlyCollection<StoredDevice>, "all" | "get">;

/** The records that a seal covers, and the label in its digest. */
interface Scope {
  readonly collection: CollectionDefinition<StoredDevice>;
  readonly label: string;
}
const SCOPE: Scope = { collection: devicesCollection, label: "stored devices" };

/** Records are immutable, so a change of one device hashes only that one again. */
const digests = new WeakMap<StoredDevice, string>();

/** @returns undefined if none of the records is from the node's file */
export function sealOf({ vault }: Components, copies: readonly StoredDevice[]): string | undefined {
  const stored = copies.filter(isFromFile);
  return stored.length === 0 ? undefined : vault.seal(digestOf(stored, SCOPE));
}

/** The devices in this node's document; undefined unless they are as the node itself has published them. */
export function sealedCopies({ documents, vault }: Components, scope = SCOPE): StoredDevice[] | undefined {
  const stored = fromFile(documents.own.collection(scope.collection));
  if (stored.length === 0) return stored;
  const { sealed = "" } = documents.own.collection(sealsCollection).get(SEAL_KEY) ?? {};
  try {
    return vault.open(sealed) === digestOf(stored, scope) ? stored : undefined;
  } catch {
    // There is no seal yet, or another member has written it.
    return undefined;
  }
}

/** Leaves out a record whose key is not its name. Another member has written it, and the `Publisher` cannot delete it. */
function fromFile(copies: Copies): StoredDevice[] {
  return [...new Set(copies.all().map(({ name }) => name))].flatMap((name) => {
    const copy = copies.get(name);
    return copy?.name === name && isFromFile(copy) ? [copy] : [];
  });
}

function isFromFile({ definedByRule }: StoredDevice): boolean {
  return definedByRule === undefined;
}

function digestOf(copies: readonly StoredDevice[], { label }: Scope): string {
  const parts = copies.map((copy) => {
    const digest = digests.get(copy) ?? hash("sha256", canonicalJson(copy));
    digests.set(copy, digest);
    return digest;
  });
  return hash("sha256", `${label} ${parts.sort().join()}`);
}
