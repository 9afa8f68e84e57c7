import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { findDataBackups } from "../contract/backups.ts";
import { BackupApi, type BackupApiComponents } from "./backup-api.ts";

it.each(["kitKey", "key"])("looks for backups with the kit's key from the field %s", async (field) => {
  const adopt = vi.fn(async () => []);
  const api = new BackupApi({
    dataSetsOf: () => [{ name: "kuma-web", title: "volumes of web" }],
    failureOf: () => undefined,
    policies: { find: () => undefined },
    repositories: { load: async () => ({ adopt }), backupsOf: () => [] },
  } as unknown as BackupApiComponents);
  await api.find(findDataBackups.input.parse({ id: "kuma", node: sampleNodeId(1), [field]: "on paper" }));
  expect(adopt.mock.calls).toEqual([["kuma-web", null, "on paper"]]);
});
