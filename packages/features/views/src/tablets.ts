import type { SignedRecord } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import { type CallContext, demand, type PairedTablet } from "@pi-controller/procedures";
import { type Access, fieldError, MeshError, type Rule } from "@pi-controller/schema";
import type * as z from "zod";
import { deleteTablet, MAX_TABLETS, type pairTablet, type Tablet } from "./contract/index.ts";
import { operatedDevices, shownDevices } from "./items.ts";
import { findCode, type Pairing, pairingSchema } from "./pairing.ts";
import type { ViewsComponents } from "./ports.ts";
import { tabletProblems } from "./problems.ts";
import { tabletsCollection } from "./records.ts";
import { type Entry, SignedStore } from "./signed-store.ts";
import type { Views } from "./views.ts";

/** Others may add any device to the view later, and the user who pairs a tablet holds it in their hands. */
const RIGHTS_TO_PAIR: readonly Access[] = [
  { verb: "create", resource: "tablets" },
  { verb: "get", resource: "devices" },
  { verb: "update", resource: "device-controls" },
];
const NAMES_PER_RULE = 64;

/** The wall tablets, and the rights that their views give them. */
export class Tablets {
  readonly store: SignedStore<Pairing>;
  readonly #components: ViewsComponents;
  readonly #views: Pick<Views, "find" | "store">;

  constructor(components: ViewsComponents, views: Pick<Views, "find" | "store">) {
    this.#components = components;
    this.#views = views;
    this.store = new SignedStore(components, {
      kind: "tablet",
      collection: tabletsCollection,
      file: "tablets",
      schema: pairingSchema,
      limit: MAX_TABLETS,
      rightsToSave: () => RIGHTS_TO_PAIR,
      rightToDelete: (name) => ({ verb: "delete", resource: "tablets", name }),
      describe: ({ name, view }) => `Wall tablet ${name}, with the view ${view}`,
      contentOf: ({ keyHash, view }) => ({ view, key: keyHash.slice(0, 8) }),
      // Only its code proves that the tablet is still in the right hands.
      restorerOf: () => "Pair that tablet again under another name, and discard this edit.",
      needsPassword: true,
      remove: (name, call) => components.calls.call(deleteTablet, { name }, call),
    });
  }

  list(): Tablet[] {
    return this.store.all().map((entry) => this.#describe(entry));
  }

  /** Leaves out those that cannot log in, because a restore signs them again. */
  working(): Pairing[] {
    return this.store
      .all()
      .filter((entry) => this.#describe(entry).problem === undefined)
      .map(({ value }) => value);
  }

  async signedRecords(): Promise<SignedRecord[]> {
    return (await this.store.records.list()).map((record) => ({
      ...record,
      stopsWith: ["user", "api-token"],
    }));
  }

  problems(): Problem[] {
    return this.list().flatMap(tabletProblems);
  }

  /** @throws MeshError INVALID_ARGUMENT naming `code` or `view`; ALREADY_EXISTS; as `SignedStore.write` */
  async pair(
    { name, view, ...request }: z.infer<typeof pairTablet.input>,
    call: CallContext,
  ): Promise<Tablet> {
    for (const right of RIGHTS_TO_PAIR) demand(call.requester, right);
    const { keyHash } = await this.#components.calls.call(findCode, request, call);
    if (keyHash === undefined) {
      const message =
        "no tablet shows this code: it is valid for five minutes, on the node that the tablet names";
      throw fieldError("Invalid tablet: code", "code", message);
    }
    return this.add({ name, view, keyHash }, call);
  }

  /** Pairs a tablet whose key is known. @throws MeshError as `pair` */
  async add({ keyHash, name, view }: Pairing, call: CallContext): Promise<Tablet> {
    await this.store.write(name, { name, view, keyHash }, call, () => {
      if (this.#views.find(view) === undefined)
        throw fieldError("Invalid tablet: view", "view", `there is no view named ${view}`);
      const other = this.store.find(name) ?? this.#withKey(keyHash);
      if (other !== undefined)
        throw new MeshError("ALREADY_EXISTS", `The tablet ${other.name} is already paired: remove it first`);
    });
    return this.#describe(this.store.require(name));
  }

  /** @throws MeshError FAILED_PRECONDITION if a tablet shows this view */
  requireUnused(view: string): void {
    const names = this.store
      .all()
      .filter(({ value }) => value.view === view)
      .map(({ name }) => name);
    if (names.length > 0)
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Remove the tablets that show ${view} first: ${names.join(", ")}`,
      );
  }

  /** @returns undefined unless a tablet with this key may log in now */
  identify(keyHash: string): PairedTablet | undefined {
    const entry = this.#withKey(keyHash);
    if (entry === undefined || this.#describe(entry).problem !== undefined) return undefined;
    const { name, view } = entry.value;
    const userName = `tablet:${name}`;
    const items = this.#views.find(view)?.items ?? [];
    // An edit that has lost a conflict, or whose signature lapsed while this node was off, can still take rights away.
    const rivals = this.#views.store.rivalsOf(view);
    const inAll = (devicesOf: typeof shownDevices): string[] => {
      const kept = rivals.map((rival) => new Set(devicesOf(rival.items)));
      return devicesOf(items).filter((device) => kept.every((each) => each.has(device)));
    };
    const rules = [
      ...rulesFor(["get"], "views", [view]),
      // No device can have the tablet's name. It lets the tablet of an empty view get an empty list.
      ...rulesFor(["get", "list", "watch"], "devices", [userName, ...inAll(shownDevices)]),
      ...rulesFor(["update"], "device-controls", inAll(operatedDevices)),
    ];
    return { userName, rules };
  }

  #withKey(keyHash: string): Entry<Pairing> | undefined {
    return this.store.all().find(({ value }) => value.keyHash === keyHash);
  }

  #describe({ name, signature, value: { view } }: Entry<Pairing>): Tablet {
    const { credential, signer } = this.#components.evidence.recallIntent(signature);
    const tablet = { name, view, pairedBy: signer?.userName ?? null };
    // This may be a removal whose signature lapsed while this node was off.
    if (this.store.records.unverifiedAt(name) !== undefined)
      return { ...tablet, problem: "It has a change that this node cannot verify. See its signature" };
    if (signer === undefined || RIGHTS_TO_PAIR.some((right) => signer.refusal(right) !== undefined))
      return { ...tablet, problem: "The user who paired it has lost that right. Renew its signature" };
    // Otherwise the thief of a token could pair a tablet, and keep the devices after the token is revoked.
    if (credential !== "valid")
      return {
        ...tablet,
        problem: "The login or token that paired it is no longer valid. Renew its signature",
      };
    return this.#views.find(view) === undefined ? { ...tablet, problem: "Its view is missing" } : tablet;
  }
}

function rulesFor(verbs: Rule["verbs"], resource: string, names: readonly string[]): Rule[] {
  return Array.from({ length: Math.ceil(names.length / NAMES_PER_RULE) }, (_, index) => ({
    verbs,
    resources: [resource],
    names: names.slice(index * NAMES_PER_RULE, (index + 1) * NAMES_PER_RULE),
  }));
}
