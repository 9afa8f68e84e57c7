// A mesh whose nodes share backup targets, and the bucket that they copy to.
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import { withResources } from "@pi-controller/feature/resources";
import { secretsFormat } from "@pi-controller/feature/secrets";
import { TestMesh } from "@pi-controller/feature/testing";
import { expect } from "vitest";
import { addBackupTarget } from "../contract/index.ts";
import type { Listed } from "../directory.ts";
import { manifest } from "../manifest.ts";
import { Approvals } from "./approvals.ts";
import type { CopyTarget, TargetSettings } from "./copy-target.ts";
import { targetProcedures } from "./procedures.ts";
import { targetsBackup } from "./restoring.ts";
import { TargetStore } from "./target-store.ts";
import { Targets } from "./targets.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./restoring.ts";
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
  const bucket = fakeBucket();
  const kit = { recipients: () => ["a kit"] };
  const contexts = new Map<string, FeatureContext<typeof manifest>>();
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      contexts.set(node.name, context);
      const store = new TargetStore(context);
      const targets = new Targets({
        ...context,
        store,
        own: context.documents.own,
        documentOf: (id) => context.documents.node(id),
        files: { fetch: async () => "" },
        openTarget: async (_settings, _drives, onVersionsKept) => bucket.open(onVersionsKept),
        newId: () => ID,
        onCopyFailed: (_, problem) => void alerts.push(problem),
      });
      const approvals = new Approvals({ ...context, store });
      const parts = { ...context, approvals, kit, maintenance: { checkSoon() {} }, store, targets };
      const procedures = targetProcedures({ ...parts, targetStore: store });
      const own = {
        approvals,
        procedures,
        services: [targets],
        store,
        targets,
      };
      return {
        backups: withResources(
          [[store.resources, targetsBackup({ ...parts, targetStore: store })]],
          own as Feature & typeof own,
        ) as Feature & typeof own,
      };
    },
  });
  await mesh.add(...names);
  const at = (name: string) => mesh.peer(name).features.backups.targets;
  const contextOf = (name: string) => contexts.get(name) ?? expect.unreachable();
  return {
    ...{ alerts, at, bucket, contextOf, kit, mesh },
    add: (name: string, settings: TargetSettings = BUCKET) =>
      mesh.call(addBackupTarget, { ...settings, node: mesh.node(name).id }, { at: name }),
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
        return JSON.stringify(contextOf(name).state.open("targets", secretsFormat).all()).includes(text);
      }),
  };
}
