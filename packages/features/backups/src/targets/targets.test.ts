import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Vault } from "@pi-controller/feature/sealed-map";
import { afterEach, beforeEach, expect, it } from "vitest";
import { TargetSecrets } from "./targets.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "target-secrets-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const vault: Vault = {
  seal: (text) => Buffer.from(text).toString("base64"),
  open: (sealed) => Buffer.from(sealed, "base64").toString(),
};

it("stores target credentials encrypted, in a private file that survives a restart", async () => {
  const path = join(directory, "backup-targets");
  const settings = {
    kind: "s3",
    place: "https://s3/b",
    userName: "id",
    targetPassword: "very secret",
  } as const;
  const secrets = new TargetSecrets({ vault }, { path });
  await secrets.load();
  await secrets.set("one", settings);
  await secrets.set("two", { kind: "folder", place: "/mnt" });
  await secrets.set("two", undefined);
  expect(readFileSync(path, "utf8")).not.toContain("secret");
  expect(statSync(path).mode & 0o077).toBe(0);
  const again = new TargetSecrets({ vault }, { path });
  await again.load();
  expect(again.all()).toEqual([["one", settings]]);

  writeFileSync(path, "damaged");
  await again.load();
  expect(again.all()).toEqual([]);
});
