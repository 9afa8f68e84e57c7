// Release 0.3.0 deleted a device whose node was down by leaving a signed record, and 0.4.0 did so for nodes of 0.3.0. Nothing
// writes these any more, but a node still carries out those that wait for it.
import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import { SignedCollection } from "@pi-controller/feature/signed-collection";
import { attemptEach } from "@pi-controller/runtime";
import { nodeIdSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { DevicesContext } from "../ports.ts";
import { type DeviceRecord, devicesCollection } from "../records.ts";

const deletionSchema = z.object({
  /** The device's id. */
  id: ulidSchema,
  node: nodeIdSchema,
  signature: z.string().max(8_192),
});
type Deletion = z.infer<typeof deletionSchema>;

/** In the mesh document, by device id. */
export const deletionsCollection = defineCollection({
  name: "device-deletions",
  backup: { part: "devices" },
  schema: deletionSchema,
});

export interface DeletingComponents extends Pick<DevicesContext, "documents" | "logger" | "network"> {
  readonly deletions: Pick<Deletions, "problemOf">;
  readonly records: () => readonly DeviceRecord[];
  readonly remove: (record: DeviceRecord) => Promise<void>;
}

export type Deletions = SignedCollection<Deletion>;

export function createDeletions(
  components: DevicesContext & { readonly ownRecords: () => readonly DeviceRecord[] },
): Deletions {
  const { documents, membership, network, ownRecords } = components;
  /** The right to delete depends on the name, which the device's node takes only from its own file. */
  function nameOf({ id, node }: Deletion): string | undefined {
    if (!membership.all().includes(node)) return undefined;
    const devices =
      node === network.self ? ownRecords() : documents.node(node).collection(devicesCollection).all();
    return devices.find((device) => device.id === id)?.name;
  }
  const deletions: Deletions = new SignedCollection(components, {
    kind: "device-deletion",
    collection: deletionsCollection,
    inReview: "ends",
    digestOf,
    parse: (deletion) => deletion,
    keyOf: ({ id }) => id,
    rightsOf(deletion) {
      const name = nameOf(deletion);
      return [{ verb: "delete", resource: "devices", ...(name !== undefined && { name }) }];
    },
    describe: (deletion) =>
      `Deletion of the device ${nameOf(deletion) ?? deletion.id}, pending until ${membership.nameOf(deletion.node)} is back`,
    // The record exists only until it is carried out, so discarding it keeps the device.
    removerOf: (deletion) => (call) => deletions.discard(deletion, call),
    isObsolete: (deletion) => nameOf(deletion) === undefined,
  });
  return deletions;
}

/** One deletion that fails does not hold up the others. */
export function carryOutDeletions(components: DeletingComponents): Promise<void> {
  const { deletions, documents, logger, network, records, remove } = components;
  const collection = documents.mesh.collection(deletionsCollection);
  const own = collection.all().filter(({ node }) => node === network.self);
  return attemptEach(own, async (deletion) => {
    const record = records().find(
      ({ definedByRule, id }) => id === deletion.id && definedByRule === undefined,
    );
    if (record !== undefined) {
      if ((await deletions.problemOf(deletion)) === undefined) await remove(record);
      else
        logger.warn(
          { device: record.name },
          "Ignoring a request to delete a device: it has no valid signature",
        );
    }
    await collection.delete(deletion.id);
  });
}

function digestOf({ id, node }: Pick<Deletion, "id" | "node">): string {
  return hash("sha256", `device-deletion\n${node}\n${id}`);
}
