// What must hold for a kind's records and backups of 0.4.0.
import { hash } from "node:crypto";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import type { Feature } from "../index.ts";
import type { AnyStore } from "../resources/with-resources.ts";
import type { TestMesh } from "./test-mesh.ts";

export interface FormerUnderTest {
  /** It has the nodes `a` and `b`, and no resource of this kind. */
  readonly mesh: Pick<TestMesh<never, never>, "clock" | "node" | "run"> & {
    peer(name: string): { readonly features: object };
  };
  /** By default, the kind and `mesh`. */
  readonly collection?: string;
  readonly key?: string;
  /** As 0.4.0 wrote it, without its signature. */
  readonly record: object;
  /** The text whose SHA-256 the user signed. */
  readonly signed: string;
  /** Fields that a hostile member has replaced. */
  readonly forged: object;
  /** What the record stands for. */
  readonly spec: object;
  /** The part of a backup that 0.4.0 made of it, if the kind has one. */
  readonly backup?: unknown;
}

export function describeFormer(
  { kind }: Pick<ResourceKind, "kind">,
  create: () => Promise<FormerUnderTest>,
): void {
  async function start() {
    const { collection: name = kind, key = "mesh", mesh, record, signed, ...samples } = await create();
    const features = Object.values(mesh.peer("b").features) as (Feature & { resources?: AnyStore[] })[];
    const store = features.flatMap(({ resources = [] }) => resources).find((each) => each.kind.kind === kind);
    const { name: partName = kind } = store?.behaviour.backup || {};
    return {
      ...samples,
      part: features.flatMap(({ backupParts = [] }) => backupParts).find((each) => each.name === partName),
      specsAfterWriting: async (changes: object) => {
        const records = mesh.node("a").documents.mesh.collection({ name, schema: z.looseObject({}) });
        await mesh.run(
          records.put(key, { ...record, ...changes, signature: `ada/${hash("sha256", signed)}` }),
        );
        await mesh.clock.advance(1_000);
        return store?.all().map(({ spec }) => spec);
      },
    };
  }

  describe(`the kind ${kind}`, () => {
    it("reads a record and a backup of 0.4.0", async () => {
      const { backup, part, spec, specsAfterWriting } = await start();
      expect(await specsAfterWriting({})).toEqual([spec]);
      if (backup !== undefined) expect(part?.schema.parse(backup)).toMatchObject({ resources: [spec] });
    });

    it("ignores a record of 0.4.0 that a member has altered", async () => {
      const { forged, specsAfterWriting } = await start();
      expect(await specsAfterWriting(forged)).toEqual([]);
    });
  });
}
