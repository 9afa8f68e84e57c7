import type { Feature, MeshContext } from "@pi-controller/feature";
import { type ResourceContext, ResourceStore, withResources } from "@pi-controller/feature/resources";
import { deleterByName } from "@pi-controller/feature/signing";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type Flag, type FlagSpec, flags } from "./contract/index.ts";
import { type FlagNode, withUpdate } from "./definition.ts";
import type { manifest } from "./manifest.ts";
import { formerFlags } from "./migrations/index.ts";
import { flagView, readProcedures, writeProcedures } from "./procedures.ts";

export interface FlagsFeature extends Feature {
  /** All flags, in order of name. The caller checks the user's rights. */
  readonly list: () => Promise<readonly Flag[]>;
  /** Calls back when a flag may have changed. */
  readonly observe: (listener: () => void) => Unsubscribe;
}

export interface FlagsContext extends ResourceContext, Pick<MeshContext<typeof manifest>, "events"> {
  readonly roster: {
    get(id: NodeId): { readonly value: FlagNode };
    observe(listener: () => void): Unsubscribe;
  };
}

export interface FlagsPorts {
  /** Takes a deleted flag's name out of all roles and token scopes, except those of one user. */
  readonly endGrants: (name: string, exceptUser: string | undefined) => Promise<void>;
}

/** Typed settings for users' programs, with overrides by node or label. */
export function flagsFeature(context: FlagsContext, { endGrants }: FlagsPorts): FlagsFeature {
  const { clock, events, nodes, roster } = context;
  const store = new ResourceStore<FlagSpec, Flag>(context, flags, {
    check: (flag) => ({ name: flag.name, ...withUpdate(undefined, flag) }),
    show: flagView,
    async afterEdit({ after, name, revision }, call) {
      const data = { name, revision, by: call.requester.userName };
      const type = after === undefined ? "flags.flag.deleted" : "flags.flag.changed";
      events.emit(type, { node: nodes.self, data, correlationId: call.correlationId });
      if (after === undefined) await endGrants(name, deleterByName(call, "flags"));
    },
    onOverruled: ({ changedBy: by, name, revision }) =>
      events.emit("flags.change.overruled", { node: nodes.self, data: { name, revision, by } }),
    backup: { description: "Flags and their overrides" },
    formerly: formerFlags,
  });
  const components = {
    clock,
    store,
    nodeOf: (id: NodeId = nodes.self) => roster.get(id).value,
    observeLabels: (listener: () => void) => roster.observe(listener),
  };
  return withResources([store], {
    procedures: [...readProcedures(components), ...writeProcedures(components)],
    isInUse: () => store.all().length > 0,
    list: async () => store.all().map(flagView),
    observe: (listener: () => void) => store.observe(listener),
  });
}
