// How release 0.3.0 deletes a device whose node is down. Such a node reads no changes of devices, and writes none.
import { hash } from "node:crypto";
import { SignedCollection } from "@pi-controller/feature/signed-collection";
import type { CatalogComponents } from "../catalog.ts";
import type { DevicesContext } from "../ports.ts";
import { type Deletion, deletionsCollection, devicesCollection } from "../records.ts";

export type Deletions = SignedCollection<Deletion>;

export function createDeletions(
  components: DevicesContext & Pick<CatalogComponents, "ownRecords">,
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
    whenLapsed: "ends",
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

function digestOf({ id, node }: Pick<Deletion, "id" | "node">): string {
  return hash("sha256", `device-deletion\n${node}\n${id}`);
}
