// The backup part of a setting that each node has for itself, such as its firewall.
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { BackupPart, Difference, PartRestoreRequest } from "./backup.ts";
import type { KnownNodes } from "./index.ts";

/** A `Difference` without the name and description, which `nodeSettingPart` adds. */
export type Restoration = Difference extends infer Each
  ? Each extends Difference
    ? Omit<Each, "change" | "name">
    : never
  : never;

export interface NodeSetting<Value>
  extends Pick<BackupPart, "description" | "name" | "needsPassword" | "stepTitle"> {
  readonly schema: z.ZodType<Value>;
  /** Set if a machine keeps the setting when it leaves its mesh, so that new keys have nothing to bring back. */
  readonly outlastsMesh?: boolean;
  /** Read from the node's document, so that it is known while the node is off. Undefined if a new card has the same. */
  readonly valueOf: (node: NodeId) => Value | undefined;
  /** What restoring it does, such as "Turn on I2C". */
  readonly describe: (saved: Value) => string;
  /** @returns undefined if the node has the setting already */
  readonly restorationOf: (
    saved: Value,
    node: NodeId,
    request: PartRestoreRequest,
  ) => Restoration | undefined | Promise<Restoration | undefined>;
}

export type SavedSettings<Value> = { node: NodeId; name: string; value: Value }[];

/** Its objects are named after their nodes. */
export function nodeSettingPart<Value>(
  nodes: Pick<KnownNodes, "all" | "nameOf" | "self">,
  { describe, outlastsMesh = false, restorationOf, schema, valueOf, ...part }: NodeSetting<Value>,
): BackupPart<SavedSettings<Value>> {
  const savedOf = (node: NodeId, name: string): SavedSettings<Value> => {
    const value = valueOf(node);
    return value === undefined ? [] : [{ node, name, value }];
  };
  return {
    ...part,
    schema: z.array(z.object({ node: nodeIdSchema, name: z.string(), value: schema })),

    save() {
      const saved = nodes.all().flatMap((node) => savedOf(node, nodes.nameOf(node)));
      return saved.length === 0 ? undefined : saved;
    },

    // A node's document is dropped when the node is revoked.
    ofNode: ({ id, name }, earlier = []) => (nodes.all().includes(id) ? savedOf(id, name) : earlier),

    summarize(saved, name) {
      const found = saved.find((each) => each.name === name);
      return found && describe(found.value);
    },

    async compare(saved, request) {
      if (outlastsMesh && request.occasion === "new-keys") return { names: [], differences: [] };
      const differences: Difference[] = [];
      // This node comes last, because restarting it interrupts the recovery.
      const placed = saved
        .map((each) => ({ ...each, node: request.successorOf(each.node, each.name) }))
        .toSorted((one, other) => Number(one.node === nodes.self) - Number(other.node === nodes.self));
      for (const { name, node, value } of placed) {
        const restoration =
          node === undefined
            ? { problem: `${name} is no longer in the mesh` }
            : await restorationOf(value, node, request);
        if (restoration !== undefined) differences.push({ name, change: describe(value), ...restoration });
      }
      return { names: saved.map(({ name }) => name), differences };
    },
  };
}
