import { hash } from "node:crypto";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import { type AuthorityKey, packAuthority } from "@pi-controller/trust";
import {
  KIT_ENDING_LENGTH,
  type KitConfirmation,
  type KitCreation,
  type KitView,
} from "../contract/index.ts";
import { type AgeKey, decrypt, encrypt, newAgeKey, readAgeKey, withoutLookalikes } from "../format/age.ts";
import type { MeshSource } from "../mesh-source.ts";
import { MESH } from "../records.ts";
import { kitText } from "./kit-text.ts";
import {
  type ConfirmedKit,
  confirmedKitCollection,
  kitCollection,
  MAX_RETIRED_KITS,
  type PendingKit,
  pendingKitCollection,
  sealedRootCollection,
  signed,
} from "./records.ts";
import { type SealRootComponents, sealRoot } from "./sealed-root.ts";

/** Enough to catch the wrong sheet, and too few to weaken the key for somebody who reads a card. */
const ENDING_HASH_DIGITS = 5;

export interface KitChangeComponents extends SealRootComponents {
  readonly source: Pick<MeshSource, "describe">;
  /** @throws MeshError UNAUTHENTICATED for a wrong password, PERMISSION_DENIED if the caller is not an admin */
  readonly withAuthority: <Result>(
    password: string,
    context: CallContext,
    use: (authority: AuthorityKey) => Promise<Result>,
  ) => Promise<Result>;
  readonly onKitConfirmed: (message: string) => void;
  readonly now: () => number;
}

/**
 * Generates a kit, which resets no password until it is confirmed. Without `needsConfirmation`, backups use it at once, because
 * a script may never confirm one. It then replaces an unconfirmed kit, or is used beside a confirmed one.
 *
 * @returns the page to print, which contains the secret key
 */
export function createKit(
  { kit, mesh, now, source, trust, withAuthority }: KitChangeComponents,
  { needsConfirmation = false, password }: KitCreation,
  context: CallContext,
): Promise<string> {
  return withAuthority(password, context, async (authority) => {
    const key = await newKitKey();
    const view = {
      recipient: key.recipient,
      createdAt: new Date(now()).toISOString(),
      createdBy: context.requester.userName,
    };
    const { confirmed, record } = kit.state();
    const terms = {
      kit: view,
      replaces: record?.recipient ?? null,
      isExtraRecipient: !needsConfirmation && confirmed !== undefined,
    };
    // Stored together with the kit, because the first backup follows at once.
    const recipients = [key.recipient, ...(confirmed === undefined ? [] : [confirmed.kit.recipient])];
    const root = needsConfirmation ? undefined : await sealRoot(trust.view, recipients, authority);
    // Throws if the caller has left during the slow steps above, and so would never see the key.
    context.beginChange?.();
    await mesh.transact((transaction) => {
      transaction.put(pendingKitCollection, MESH, pendingKit(terms, key, authority));
      if (root !== undefined) transaction.put(sealedRootCollection, MESH, root);
      if (!needsConfirmation && confirmed === undefined)
        transaction.put(kitCollection, MESH, signed("backup kit", view, authority));
    });
    return kitText({ ...view, mesh: source.describe(), key: key.identity });
  });
}

/**
 * Puts the pending kit into effect, or notes that the owner still has the current one, which discards a pending kit.
 *
 * @throws MeshError INVALID_ARGUMENT naming `kitKey`; FAILED_PRECONDITION if there is no kit to confirm
 */
export function confirmKit(
  { kit, mesh, now, onKitConfirmed, trust, withAuthority }: KitChangeComponents,
  { kitKey, password, pendingOnly = false }: KitConfirmation,
  context: CallContext,
): Promise<void> {
  return withAuthority(password, context, async (authority) => {
    const isTyped = await matcherOf(kitKey);
    const { confirmed, pending, record, retired, rival } = kit.state();
    const candidates = [pending, confirmed].filter((each) => each !== undefined);
    if (candidates.length === 0)
      throw new MeshError("FAILED_PRECONDITION", "There is no emergency kit to confirm: create a new one");
    const chosen = candidates.find(isTyped);
    if (chosen === undefined) throw wrongKey("does not match: look for a typo, or for a newer kit");
    if (pendingOnly && pending !== undefined && chosen !== pending)
      throw wrongKey("belongs to your previous kit: read it from the new one");
    const known = [record, rival, pending?.kit].flatMap((each) => each?.recipient ?? []);
    const earlier = new Set([...known, ...retired].filter((each) => each !== chosen.kit.recipient));
    const confirmation = await confirmedKit(
      {
        kit: signed("backup kit", chosen.kit, authority),
        endingHash: chosen.endingHash,
        checkedAt: new Date(now()).toISOString(),
        retired: [...earlier].slice(0, MAX_RETIRED_KITS),
      },
      authority,
    );
    const root = await sealRoot(trust.view, [chosen.kit.recipient], authority);
    await mesh.transact((transaction) => {
      if (root !== undefined) transaction.put(sealedRootCollection, MESH, root);
      transaction.put(kitCollection, MESH, confirmation.kit);
      transaction.put(confirmedKitCollection, MESH, confirmation);
      transaction.delete(pendingKitCollection, MESH);
    });
    if (chosen === pending)
      onKitConfirmed(
        `${context.requester.userName} confirmed a new emergency kit. From now on, only that kit resets an admin's password.`,
      );
    await kit.keep();
  });
}

/** A whole key is compared in full, which also finds a typo in the middle of a copy made by hand. */
async function matcherOf(
  typed: string,
): Promise<(candidate: { readonly kit: KitView; readonly endingHash: string }) => boolean> {
  const characters = typed.toUpperCase().replaceAll(/[^0-9A-Z]/g, "");
  if (characters.includes("SECRETKEY")) {
    const { recipient } = await readAgeKey(typed, "kitKey");
    return ({ kit }) => kit.recipient === recipient;
  }
  if (characters.length < KIT_ENDING_LENGTH)
    throw wrongKey(`must be the last ${KIT_ENDING_LENGTH} characters of the key, or all of it`);
  return ({ endingHash }) => endingHash === endingHashOf(withoutLookalikes(characters));
}

function wrongKey(message: string): MeshError {
  return fieldError("Cannot confirm the kit: kitKey", "kitKey", message);
}

export function endingHashOf(key: string): string {
  return hash("sha256", key.slice(-KIT_ENDING_LENGTH)).slice(0, ENDING_HASH_DIGITS);
}

export function pendingKit(
  fields: Pick<PendingKit, "isExtraRecipient" | "kit" | "replaces">,
  key: AgeKey,
  authority: AuthorityKey,
): PendingKit {
  return signed("pending kit", { ...fields, endingHash: endingHashOf(key.identity) }, authority);
}

/** Seals the authority to a kit. */
export async function confirmedKit(
  fields: Omit<ConfirmedKit, "sealedAuthority" | "signature">,
  authority: AuthorityKey,
): Promise<ConfirmedKit> {
  const secret = packAuthority(authority);
  try {
    return signed(
      "confirmed kit",
      { ...fields, sealedAuthority: await encrypt(secret, [fields.kit.recipient]) },
      authority,
    );
  } finally {
    secret.fill(0);
  }
}

/** Generates a key, and tests it before it is printed, since paper cannot be corrected. */
export async function newKitKey(): Promise<AgeKey> {
  const key = await newAgeKey();
  const text = Buffer.from("Does this key open what it closes?");
  const opened = await decrypt(await encrypt(text, [key.recipient]), key);
  if (!text.equals(opened)) throw new MeshError("INTERNAL", "The new key failed its encryption self-test");
  return key;
}
