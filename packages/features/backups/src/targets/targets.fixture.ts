// A mesh whose nodes share backup targets, and the bucket that they copy to.
import { hash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { FeatureContext } from "@pi-controller/feature";
import { TestMesh } from "@pi-controller/feature/testing";
import { expect } from "vitest";
import type { Listed } from "../directory.ts";
import { manifest } from "../manifest.ts";
import { removalsLoader } from "../modules.ts";
import { additionProcedures, removalProcedures } from "../procedures.ts";
import { Approvals } from "./approvals.ts";
import type { CopyTarget, TargetSettings } from "./copy-target.ts";
import { Targets } from "./targets.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./removals.ts";
import "./shared-targets.ts";
import "./ssh-target.ts";
import "./takeover.ts";
import "./target-identity.ts";
import "./target-sync.ts";
import "./target-watch.ts";
import "./verify.ts";

export const BUCKET = {
  kind: "s3",
  place: "https://s3.invalid/pis",
  userName: "id",
  targetPassword: "first-key",
} as const;
export const ID = "01JAAAAAAAAAAAAAAAAAAAA900";
export const FILES = ["backup-targets", "shared-backup-targets"];

/** The integration tests use real servers, which cannot run on a virtual clock. Backups are identified by their id's last digit. */
function fakeBucket() {
  const files = new Set<number>();
  const writes: number[] = [];
  const numberOf = (name: string) => Number(name.at(-5));
  const isTest = (name: string) => name.includes("-test-");
  let testFile: Uint8Array = new Uint8Array();
  const target: CopyTarget = {
    async write(_, content) {
      testFile = content;
    },
    async writeFile(name, { path }) {
      if (isTest(name)) testFile = readFileSync(path);
      else {
        files.add(numberOf(name));
        writes.push(numberOf(name));
      }
    },
    read: async () => testFile,
    list: async () => [],
    hashOf: async (name) => (isTest(name) ? hash("sha256", testFile) : ""),
    async sizeOf(name) {
      if (isTest(name)) return testFile.length;
      return files.has(numberOf(name)) ? 1 : undefined;
    },
    remove: async (name) => void files.delete(numberOf(name)),
    close: () => {},
  };
  /** Set to a reason, it makes the bucket only hide what is removed. */
  const versions: { keptBecause?: string } = {};
  const open = (onVersionsKept?: (reason: string) => void): CopyTarget => ({
    ...target,
    remove(name) {
      if (versions.keptBecause !== undefined) onVersionsKept?.(versions.keptBecause);
      return target.remove(name);
    },
  });
  return { files, open, target, versions, writes };
}

export async function startMesh(...names: string[]) {
  const alerts: string[] = [];
  const inherited: string[] = [];
  const bucket = fakeBucket();
  const kit = { recipients: () => ["a kit"] };
  const contexts = new Map<string, FeatureContext<typeof manifest>>();
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      contexts.set(node.name, context);
      const targets = new Targets({
        ...context,
        own: context.documents.own,
        documentOf: (id) => context.documents.node(id),
        files: { fetch: async () => "" },
        openTarget: async (_settings, _drives, onVersionsKept) => bucket.open(onVersionsKept),
        onInherited: (message) => void inherited.push(message),
        newId: () => ID,
        sign: (bytes) => Buffer.concat([Buffer.from(node.id), bytes]),
        onCopyFailed: (_, problem) => void alerts.push(problem),
      });
      const removals = removalsLoader({ ...context, targets });
      const approvals = new Approvals(context);
      const parts = { ...context, approvals, kit, maintenance: { checkSoon() {} }, removals, targets };
      const procedures = [...additionProcedures(parts), ...removalProcedures(parts)];
      return {
        backups: { approvals, procedures, removals, services: [targets, approvals, removals], targets },
      };
    },
  });
  await mesh.add(...names);
  const at = (name: string) => mesh.peer(name).features.backups.targets;
  const contextOf = (name: string) => contexts.get(name) ?? expect.unreachable();
  return {
    ...{ alerts, at, bucket, contextOf, inherited, kit, mesh },
    add: (name: string, settings: TargetSettings = BUCKET) => mesh.run(at(name).add(settings)),
    /** Gives every running node two passes, in which the mesh has these backups. */
    copy: async (...numbers: number[]) => {
      const backups = numbers.map(
        (number) => ({ id: `01J${number}AAAAAAAAAAAAAAAAAAA00${number}`, bytes: 1, sha256: "" }) as Listed,
      );
      const wanted = { backups, clusters: [], keep: 2, isDeleted: () => false };
      await mesh.clock.advance(60_000);
      for (const { node } of [...mesh.peers, ...mesh.peers])
        await mesh.run(at(node.name).copy(wanted, new AbortController().signal));
    },
    /** The nodes whose card has this text, once it is decrypted. */
    cardsWith: (text: string) =>
      [...contexts.keys()].filter((name) => {
        const { vault } = contextOf(name);
        return FILES.map((file) => join(mesh.node(name).directory, file)).some(
          (path) => existsSync(path) && vault.open(readFileSync(path, "utf8")).includes(text),
        );
      }),
  };
}
