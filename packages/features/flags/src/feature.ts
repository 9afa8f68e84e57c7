import type { Feature, KnownNodes, MeshContext } from "@pi-controller/feature";
import { nodesCollection } from "@pi-controller/roster";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { flagsBackupPart } from "./backup-part.ts";
import type { Flag } from "./contract/index.ts";
import type { FlagNode } from "./definition.ts";
import { FlagEditor, type FlagEditorComponents } from "./flag-editor.ts";
import { FlagStore } from "./flag-store.ts";
import { readProcedures, writeProcedures } from "./procedures.ts";
import { createSignedRevisions, type SignedRevisionsComponents } from "./signed-revisions.ts";
import { existingFlags, flagView } from "./views.ts";

export interface FlagsFeature extends Feature {
  /** All flags, in order of name. The caller checks the user's rights. */
  readonly list: () => Promise<readonly Flag[]>;
  /** Calls back when a flag may have changed. */
  readonly observe: (listener: () => void) => Unsubscribe;
}

export interface FlagsContext
  extends Pick<MeshContext, "clock" | "documents" | "logger" | "now" | "random">,
    Pick<SignedRevisionsComponents, "calls" | "signatures" | "trust">,
    Pick<FlagEditorComponents, "events"> {
  readonly nodes: Pick<KnownNodes, "all" | "nameOf" | "self">;
  readonly roster: { get(id: NodeId): { readonly value: FlagNode } };
}

/** Typed settings for users' programs, with overrides by node or label. */
export function flagsFeature(
  context: FlagsContext,
  ports: Pick<FlagEditorComponents, "endGrants">,
): FlagsFeature {
  const { clock, documents, events, nodes, roster } = context;
  const { self } = nodes;
  const revisions = createSignedRevisions(context);
  const store = new FlagStore({
    revisions,
    document: documents.mesh,
    onOverruled: ({ changedBy, name, number }) =>
      events.emit("flags.change.overruled", { node: self, data: { name, revision: number, by: changedBy } }),
  });
  const components = {
    clock,
    revisions,
    store,
    editor: new FlagEditor({ ...context, ...ports, self, store }),
    nodeOf: (id: NodeId = self) => roster.get(id).value,
    observeLabels: (listener: () => void) => documents.mesh.collection(nodesCollection).observe(listener),
  };
  return {
    procedures: [...readProcedures(components), ...writeProcedures(components)],
    services: [store, revisions],
    signedRecords: [revisions],
    isInUse: () => existingFlags(store.current).length > 0,
    backupParts: [flagsBackupPart(store, nodes)],
    list: async () => existingFlags(await store.read()).map(flagView),
    observe: (listener) => store.observe(listener),
  };
}
