import { isDeepStrictEqual } from "node:util";
import type { KnownNodes } from "@pi-controller/feature";
import type { BackupPart, Difference } from "@pi-controller/feature/backup";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { definitionSchema, flagNameSchema, type Override, setFlag } from "./contract/index.ts";
import type { FlagStore } from "./flag-store.ts";
import { existingFlags } from "./views.ts";

const savedSchema = z.object({
  flags: z.array(z.object({ name: flagNameSchema, definition: definitionSchema })),
  /** The names of the nodes that have overrides, by id. */
  nodeNames: z.record(z.string(), z.string()),
});
type Saved = z.infer<typeof savedSchema>;

/** Saves the flags without their history. There is no `restore`, because a flag needs the signature of a user who is logged in. */
export function flagsBackupPart(
  store: Pick<FlagStore, "read">,
  nodes: Pick<KnownNodes, "nameOf">,
): BackupPart<Saved> {
  return {
    name: "flags",
    description: "Flags and their overrides",
    schema: savedSchema,

    async save() {
      const flags = existingFlags(await store.read()).map(({ name, definition }) => ({ name, definition }));
      const ids = flags.flatMap(({ definition }) => definition.overrides.flatMap(({ node }) => node ?? []));
      const nodeNames = Object.fromEntries(ids.map((id) => [id, nodes.nameOf(id)]));
      return flags.length === 0 ? undefined : { flags, nodeNames };
    },

    async compare({ flags, nodeNames }, { calls, context, successorOf }) {
      const { histories } = await store.read();
      const differences = flags.flatMap(({ name, definition: saved }): Difference[] => {
        const overrides = saved.overrides.map((each) =>
          withSuccessor(each, saved.overrides, (node) => successorOf(node, nodeNames[node])),
        );
        const definition = { ...saved, overrides };
        const current = histories.get(name)?.[0].definition ?? null;
        if (isDeepStrictEqual(current, definition)) return [];
        const change = current === null ? "Create the flag" : "Replace its value, description and overrides";
        // The backup has the whole flag, so nothing depends on a revision that this node cannot verify.
        const input = { name, ...definition, force: true };
        return [{ name, change, apply: () => calls.call(setFlag, input, context) }];
      });
      return { names: flags.map(({ name }) => name), differences };
    },
  };
}

/** A node's successor gets its override, unless it has its own. */
function withSuccessor(
  override: Override,
  all: readonly Override[],
  successorOf: (node: NodeId) => NodeId | undefined,
): Override {
  const successor = override.node === undefined ? undefined : successorOf(override.node);
  return successor === undefined || all.some((each) => each.node === successor)
    ? override
    : { ...override, node: successor };
}
