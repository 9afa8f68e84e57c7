import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import type { DataBackupPolicy } from "../contract/backups.ts";
import { type Saved, savedSchema } from "../registry/backup-format.ts";
import { registryBackupPart } from "../registry/entry-points.ts";
import type { Registry } from "../registry/registry.ts";
import { comparePolicies } from "./saved-policies.ts";

const [LOST, SUCCESSOR] = [sampleNodeId(1), sampleNodeId(2)];
const DEFAULT = { enabled: true, keeper: null, target: null, everyHours: 24, keep: 14 };
const registered: Saved = { packages: [], deployments: [{ name: "kuma" }] };

function partWith(policy: DataBackupPolicy | undefined, keeperName = "pi-b") {
  const backup = {
    save: async () => registered,
    compare: async () => ({ names: ["kuma"], differences: [] }),
  };
  return registryBackupPart(
    { isEmpty: () => false, load: async () => ({ backup }) as unknown as Registry },
    async () => ({
      savePolicies: () => (policy === undefined ? [] : [{ name: "kuma", policy, keeperName }]),
      comparePolicies: (saved, request) => comparePolicies(saved, () => policy ?? DEFAULT, request),
    }),
  );
}

/** Restores a part into a mesh with the default settings. */
async function restore(part: ReturnType<typeof partWith>) {
  const saved = savedSchema.parse(JSON.parse(JSON.stringify(await part.save())));
  const call = vi.fn(async (_procedure: unknown, _input: unknown) => undefined);
  const successorOf = (_: string, name: string) => (name === "pi-b" ? SUCCESSOR : undefined);
  const request = { calls: { call }, successorOf } as unknown as PartRestoreRequest;
  const { differences = [], names } = (await partWith(undefined).compare?.(saved, request)) ?? {};
  for (const difference of differences) if ("apply" in difference) await difference.apply();
  return { names, inputs: call.mock.calls.map(([, input]) => input) };
}

describe("backup settings in a backup of the mesh", () => {
  const policy = { ...DEFAULT, keeper: LOST, keep: 90 };

  it("are restored after their deployment, with the keeper's successor", async () => {
    expect(await restore(partWith(policy))).toEqual({
      names: ["kuma", "kuma/backups"],
      inputs: [{ ...policy, id: "kuma", keeper: SUCCESSOR }],
    });
  });

  it("are restored without a keeper that has gone", async () => {
    expect((await restore(partWith(policy, "gone"))).inputs).toEqual([
      { ...policy, id: "kuma", keeper: null },
    ]);
  });

  it("omit the keeper if they name a backup target", async () => {
    expect((await restore(partWith({ ...policy, target: "nas" }))).inputs).toEqual([
      { id: "kuma", enabled: true, target: "nas", everyHours: 24, keep: 90 },
    ]);
  });

  it("are absent if there are none", async () => {
    expect(await partWith(undefined).save()).toStrictEqual(registered);
    expect(await restore(partWith(undefined))).toEqual({ names: ["kuma"], inputs: [] });
  });
});
