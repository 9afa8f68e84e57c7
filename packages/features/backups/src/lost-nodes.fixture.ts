import { generateKeyPairSync, sign } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import type { Feature } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { waitingStep } from "@pi-controller/feature/recovery";
import { TestMesh } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { type Mock, vi } from "vitest";
import * as z from "zod";
import { lostFileCopies, TAKEN_OVER } from "./lost-files.ts";
import { LostNodes } from "./lost-nodes.ts";
import { manifest } from "./manifest.ts";
import { UnsignedLostNodes } from "./migrations/lost-nodes.ts";
import { storeProgress } from "./restoring/progress.ts";

export const SHED = { id: sampleNodeId(9), name: "shed", labels: { room: "garden" }, model: null };
export const RESERVATION = { node: SHED.id, resource: "GPIO17", name: "valve" };
export const BACKUPS = { schedule: { everyHours: 24, keep: 14 } };
const SOURCE = { sha256: "0".repeat(64), stolen: false, signature: "" };
const SPREAD_MS = 1_000;

type Backups = Feature & { readonly unsigned: UnsignedLostNodes };

/** Parts whose objects are only names. */
function namedObjects() {
  const taken: string[] = [];
  const refused = new Set<string>();
  const take = async (name: string): Promise<void> => {
    if (refused.has(name)) throw new MeshError("FAILED_PRECONDITION", "its bus is disabled");
    taken.push(name);
  };
  const part = (name: string): BackupPart<{ name: string }[]> => ({
    name,
    description: name,
    schema: z.array(z.object({ name: z.string() })),
    save: () => undefined,
    takeOver: (saved) =>
      saved.map((each) => ({ key: each.name, title: each.name, run: () => take(each.name) })),
  });
  return { parts: () => TAKEN_OVER.map(part), refused, taken };
}

/**
 * A mesh that was restored on `founder`. The node `pi` takes over.
 *
 * @param options.foundingFormat undefined if 0.4.0 has founded it
 */
export async function restoredMesh({ foundingFormat }: { readonly foundingFormat: number | undefined }) {
  const { privateKey, publicKey } = generateKeyPairSync("ed25519");
  const authority = Buffer.from(publicKey.export({ format: "jwk" }).x ?? "", "base64url");
  const { parts, ...objects } = namedObjects();
  const world = new TestMesh({
    manifests: [manifest],
    hasFiles: true,
    features(given): { backups: Backups } {
      const view = { ...given.trust.view, authority, foundingFormat };
      const context = { ...given, parts, trust: { ...given.trust, view, observe: () => () => {} } };
      const unsigned = new UnsignedLostNodes(context);
      return { backups: { services: [lostFileCopies(context), unsigned.service], unsigned } };
    },
  });
  await world.add("founder", "pi");
  const contextAt = (name: string) => world.peer(name).contextOf(manifest);
  const featuresAt = (name: string) => world.peer(name).features.backups;
  const context = contextAt("pi");
  const describeSelf: Mock = vi.fn();
  const confirmLabels: Mock = vi.fn(async () => {});
  const ports = { confirmLabels, parts, roster: { describeSelf }, trust: { view: { authority } } };
  const lostNodes = new LostNodes({ ...context, ...context.documents, ...featuresAt("pi"), ...ports });
  const collectionOf = (name: string) =>
    context.documents.mesh.collection(
      defineCollection({ name, backup: { omitted: "transient" }, schema: z.looseObject({}) }),
    );
  return {
    ...objects,
    authority: { sign: (bytes: Uint8Array) => sign(null, bytes, privateKey) },
    confirmLabels,
    contextAt,
    describeSelf,
    featuresAt,
    lostNodes,
    world,
    replace: (name = "shed") => world.run(lostNodes.replaceWithSelf(name, "test")),
    /** Stores the open steps at the founder. */
    listSteps: async (...ids: string[]) => {
      const progress = { source: SOURCE, remarks: [], coordinator: null };
      const steps = ids.map((id) => waitingStep(id, id));
      await world.run(storeProgress(contextAt("founder").documents.mesh, progress, steps));
      await world.clock.advance(SPREAD_MS);
    },
    /** Writes without a signature, as any member can. */
    putRecord: (name: string, key: string, record: Record<string, unknown>) =>
      world.run(collectionOf(name).put(key, record)),
  };
}
