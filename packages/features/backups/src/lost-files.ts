// What waits for the machine that replaces a lost node: one file for each, whose hash is in the node's signed record.
import { hash } from "node:crypto";
import type { FeatureContext } from "@pi-controller/feature";
import { FileCopies, type FileCopiesComponents } from "@pi-controller/files";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { SigningKey } from "@pi-controller/trust";
import * as z from "zod";
import { type MeshContent, peersOf, type SavedParts, wholeParts } from "./format/mesh-content.ts";
import { signed } from "./kit/records.ts";
import type { manifest } from "./manifest.ts";
import { lostNodeRecordSchema, lostNodesCollection, signedLostNodes } from "./records.ts";

/** The parts that a machine takes over without a login, in this order. The data of each is a list of objects with a `node`. */
export const TAKEN_OVER = ["reservations", "devices", "history"] as const;

const objectsSchema = z.array(z.looseObject({ node: z.string() })).catch([]);
export const lostPartsSchema = z.record(z.enum(TAKEN_OVER), objectsSchema);
/** The content of a lost node's file. */
export type LostParts = z.infer<typeof lostPartsSchema>;

export const preparedLostNodeSchema = z.object({ record: lostNodeRecordSchema, text: z.string() });

/** Divides the saved parts among the nodes, for the mesh that is being founded from them. */
export function prepareLostNodes(
  content: MeshContent,
  reservations: MeshContent["reservations"],
  authority: Pick<SigningKey, "sign">,
): z.infer<typeof preparedLostNodeSchema>[] {
  const saved: SavedParts = { ...wholeParts(content.parts, content.backups.leftOut), reservations };
  const all = TAKEN_OVER.map((part) => [part, objectsSchema.parse(saved[part])] as const);
  return peersOf(content).map((node) => {
    const own = Object.fromEntries(
      all.map(([part, objects]) => [part, objects.filter((each) => each.node === node.id)]),
    ) as LostParts;
    const text = JSON.stringify(own);
    const fields = lostNodeRecordSchema.omit({ signature: true }).parse({
      ...node,
      devices: own.devices.length,
      reservations: own.reservations.length,
      file: { sha256: hash("sha256", text), bytes: Buffer.byteLength(text) },
    });
    return { record: signed("lost node", fields, authority), text };
  });
}

type LostFilesComponents = FileCopiesComponents &
  Pick<FeatureContext<typeof manifest>, "documents" | "files"> & {
    readonly trust: Parameters<typeof signedLostNodes>[1];
  };

/** Keeps the files on three nodes, and removes each once its node is replaced or forgotten. */
export function lostFileCopies(context: LostFilesComponents): Service {
  const { documents, files, logger, trust } = context;
  const wanted = () => signedLostNodes(documents.mesh, trust).map(({ file }) => file);
  const copies = new FileCopies(context, {
    name: "lost nodes' data",
    wanted,
    fetch: (file, signal) => files.fetch(file, { signal }),
  });
  const subscriptions = new Subscriptions();
  let listed = new Set<string>();
  const update = (): void => {
    const before = listed;
    listed = new Set(wanted().map(({ sha256 }) => sha256));
    for (const sha256 of [...before].filter((each) => !listed.has(each)))
      files
        .remove(sha256)
        .catch((error: unknown) => logger.warn({ error, sha256 }, "Could not remove a file"));
    if (listed.size > 0) copies.trigger();
  };
  return {
    name: copies.name,
    async start() {
      subscriptions.add(
        files.keep(({ sha256 }) => listed.has(sha256)),
        documents.mesh.collection(lostNodesCollection).observe(update),
      );
      await copies.start();
      update();
    },
    async stop() {
      subscriptions.end();
      await copies.stop();
    },
  };
}
