import type { MeshContext } from "@pi-controller/feature";
import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import { type ResourceContext, ResourceStore, type Stored } from "@pi-controller/feature/resources";
import type { PairedTablet } from "@pi-controller/procedures";
import { type Access, MeshError, type Rule } from "@pi-controller/schema";
import { type Pairing, type Tablet, tablets, type View, type ViewSpec } from "./contract/index.ts";
import { operatedDevices, shownDevices } from "./items.ts";
import { formerTablets } from "./migrations/index.ts";

export type TabletsContext = ResourceContext & Pick<MeshContext, "evidence">;

/** Others may add any device to the view later, and the user who pairs a tablet holds it in their hands. */
export const RIGHTS_TO_PAIR: readonly Access[] = [
  { verb: "create", resource: "tablets" },
  { verb: "get", resource: "devices" },
  { verb: "update", resource: "device-controls" },
];
const NAMES_PER_RULE = 64;

/** The wall tablets, and the rights that their views give them. */
export class Tablets {
  readonly store: ResourceStore<Pairing, Tablet>;
  readonly #context: TabletsContext;
  readonly #views: ResourceStore<ViewSpec, View>;

  constructor(context: TabletsContext, views: ResourceStore<ViewSpec, View>) {
    this.#context = context;
    this.#views = views;
    this.store = new ResourceStore<Pairing, Tablet>(context, tablets, {
      rightsOf: (name, pairing) =>
        pairing ? RIGHTS_TO_PAIR : [{ verb: "delete", resource: "tablets", name }],
      references: [{ field: "view", to: views }],
      check: (pairing) => {
        const other = this.#pairedAs(pairing);
        if (other === undefined) return pairing;
        throw new MeshError("ALREADY_EXISTS", `The tablet ${other.name} is already paired: remove it first`);
      },
      show: (stored) => this.describe(stored),
      // Only its code proves that the tablet is still in the right hands.
      restorable: (pairing, backup) => {
        if (backup === undefined) return "Pair that tablet again with its code, under a name that is free.";
        const paired = this.#pairedAs(pairing)?.spec;
        if (paired !== undefined || this.store.idOf(pairing.name) === undefined) return paired ?? pairing;
        return "It was removed after this backup. Pair it again with its code";
      },
      conflicts: { needsPassword: true },
      backup: {
        description: "Wall tablets",
        stepTitle: "Restore tablet",
        grantsAccess: true,
        // A restore signs them again, so one that cannot log in must stay out.
        isSaved: (stored) => this.describe(stored).problem === undefined,
        isSkipped: mayBeStolen,
        remarks({ resources }, request) {
          const names = resources.map(({ name }) => name).join(", ");
          return mayBeStolen(request)
            ? [`Clear the browser's data on these tablets, and pair them again: ${names}.`]
            : [];
        },
      },
      formerly: formerTablets,
    });
  }

  /** @returns undefined unless a tablet with this key may log in now */
  identify(keyHash: string): PairedTablet | undefined {
    const stored = this.store.all().find(({ spec }) => spec.keyHash === keyHash);
    if (stored === undefined || this.describe(stored).problem !== undefined) return undefined;
    const { name, view } = stored.spec;
    const userName = `tablet:${name}`;
    const items = this.#views.find(view)?.spec.items ?? [];
    // An edit that has lost a conflict, or that this node cannot verify, can still take rights away.
    const rivals = this.#views.rivalsOf(view);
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

  #pairedAs({ keyHash, name }: Pairing): Stored<Pairing> | undefined {
    return this.store.all().find(({ spec }) => spec.name === name || spec.keyHash === keyHash);
  }

  describe({ name, signature, spec: { view } }: Stored<Pairing>): Tablet {
    const { credential, isUserStolen, signer } = this.#context.evidence.recallIntent(signature);
    const tablet = { name, view, pairedBy: signer?.userName ?? null };
    // This may be a removal that was put up for review while this node was off.
    if (this.store.isContested(name))
      return { ...tablet, problem: "It has a change that this node cannot verify. See its signature" };
    if (isUserStolen === true)
      return {
        ...tablet,
        problem: "The user who paired it has had their access stolen. Renew its signature",
      };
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

/** The node that serves a tablet's page can use its key, and a thief can pair a tablet of their own. */
function mayBeStolen({ occasion, stolen }: PartRestoreRequest): boolean {
  return stolen === true || occasion === "new-keys";
}
