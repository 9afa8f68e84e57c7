import { hash } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Feature } from "@pi-controller/feature";
import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { firstEdit, withResources } from "@pi-controller/feature/resources";
import { MemoryDisk, memoryState, TEST_PASSWORD, TestMesh } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { HOUR_MS, MeshError } from "@pi-controller/schema";
import { expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import { restoreText } from "../cli/restore.ts";
import type { RestoreStatus } from "../contract/index.ts";
import type { Listed } from "../directory.ts";
import { newAgeKey } from "../format/age.ts";
import { openBackup, sealBackup } from "../format/backup-file.ts";
import { contentOf, type MeshContent, type SavedParts } from "../format/mesh-content.ts";
import { manifest } from "../manifest.ts";
import type { LostNodeRecord } from "../records.ts";
import { chosenSuccessors, createSuccessors, type Successors } from "../successors.ts";
import { layersOf, restoreContentFormat } from "./content.ts";
import { MeshRestore } from "./mesh-restore.ts";
import { storeProgress } from "./progress.ts";
import { type RestoreWork, restoreSources, type SourceComponents } from "./sources.ts";
import { UNRESTORED } from "./unrestored.ts";

const MESH_ID = "new mesh";
const AT = new Date(0).toISOString();
const kit = await newAgeKey();

const digestOf = (name: string): string => hash("sha256", name);

function backupOf(parts: SavedParts, more: Partial<MeshContent["backups"]> = {}): Promise<string> {
  const summary = { users: [], quotas: [], nodes: [], reservations: 0, clusters: [] };
  const about = {
    version: "1",
    madeAt: AT,
    node: sampleNodeId(1),
    mesh: { id: "old", name: "home" },
    summary,
  };
  const backups = {
    kit: { recipient: kit.recipient, createdAt: AT, createdBy: "ada" },
    schedule: { everyHours: 24, keep: 14 },
    ...more,
  };
  return sealBackup(about, contentOf(parts, backups), {
    recipients: [kit.recipient],
    sign: (bytes) => bytes,
  });
}

/** Jobs and rules that are only names. A test decides which of them fail or hang. */
class Objects {
  readonly present = new Set<string>();
  readonly applied: string[] = [];
  readonly refused = new Set<string>();
  readonly hanging = new Set<string>();
  readonly released = Promise.withResolvers<void>();
  readonly requests: PartRestoreRequest[] = [];
  /** Each key cannot be restored before its value. */
  readonly needs = new Map<string, string>();
  readonly parts = [this.#part("rules"), { ...this.#part("jobs"), secrets: this.#secrets() }];

  #part(part: string): BackupPart<string[]> {
    return {
      name: part,
      description: `All ${part}`,
      schema: z.array(z.string()),
      save: () => undefined,
      compare: (names, request) => {
        this.requests.push(request);
        const missing = names.filter((name) => !this.present.has(name));
        return {
          names,
          differences: missing.map((name) => ({ name, change: "", apply: () => this.#add(name) })),
        };
      },
    };
  }

  #secrets(): NonNullable<BackupPart<string[]>["secrets"]> {
    return {
      neededBy: (names) => names.map(digestOf),
      namesIn: (names) => names,
    };
  }

  async #add(name: string): Promise<void> {
    if (this.hanging.delete(name)) await this.released.promise;
    const needed = this.needs.get(name);
    if (this.refused.has(name) || (needed !== undefined && !this.present.has(needed)))
      throw new MeshError("FAILED_PRECONDITION", `${name} was refused`);
    this.present.add(name);
    this.applied.push(name);
  }
}

/** A node that has just founded a mesh from the backup. `begin` does what the peer does at each start. */
async function found(file: string, { stolen = false } = {}) {
  const directory = await mkdtemp(join(tmpdir(), "restore-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "backup.age");
  await writeFile(path, file);
  const source = { sha256: hash("sha256", file), stolen, signature: "" };
  const card = new MemoryDisk();
  const stored = () => memoryState(manifest, card).open("restoreContent", restoreContentFormat);
  const secrets = HOUSE.jobs.map((name) => ({ digest: digestOf(name), content: name }));
  const layers = (await layersOf(await openBackup(file, kit), kit)).map((layer) => ({ ...layer, secrets }));
  await stored().set({ mesh: MESH_ID, source, layers, remarks: [], token: "token" });
  const objects = new Objects();
  const lost: LostNodeRecord[] = [];
  const logOut = vi.fn(async () => {});
  const logIn = vi.fn(async () => {});
  const typed = [{ kitKey: kit.identity, password: TEST_PASSWORD }];
  type Backups = Feature & { readonly restore: MeshRestore; readonly successors: Successors };
  const mesh: TestMesh<typeof manifest, { backups: Backups }> = new TestMesh({
    manifests: [manifest],
    features(context) {
      const { calls } = context;
      const successors = createSuccessors(context);
      const restore = new MeshRestore({
        ...context,
        successors,
        lostNodes: { all: () => lost, signLabels: async () => {} },
        state: memoryState(manifest, context.nodes.self === "node-id-pi" ? card : new MemoryDisk()),
        mesh: context.documents.mesh,
        meshId: MESH_ID,
        parts: () => objects.parts,
        auditedCalls: calls,
        directory: { all: () => [{ sha256: source.sha256 } as Listed], pathOf: async () => path },
        isGenuine: () => true,
        withAuthority: () => Promise.reject(new Error("The kit opens this backup")),
        unattended: {
          takeSecrets: () => typed.pop(),
          logIn: () => logIn().then(() => ({ calls, context: mesh.caller(), logOut })),
        },
      });
      return { backups: withResources([successors], { services: [restore], restore, successors }) };
    },
  });
  await mesh.add("pi");
  const restore = () => mesh.peer("pi").features.backups.restore;
  const successors = () => mesh.peer("pi").features.backups.successors;
  const settle = () => mesh.clock.advance(60_000);
  async function begin() {
    await restore().plan();
    restore().resume();
    await settle();
  }
  return {
    mesh,
    objects,
    logIn,
    logOut,
    restore,
    begin,
    status: (user = "ada") => restore().status(mesh.caller({ user })),
    dismiss: () => restore().dismiss(mesh.caller()),
    open: () =>
      restore()
        .status(mesh.caller())
        .remaining.map(({ id }) => id),
    lose: (name: string) => lost.push({ name } as LostNodeRecord),
    choose: (name: string) => mesh.run(successors().save({ name, node: mesh.node("pi").id }, mesh.caller())),
    /** Writes a choice with a signature that no user has made, as any member can. */
    forgeChoice: async (name: string) => {
      const { id } = mesh.node("pi");
      const forger = { node: id, nowMs: mesh.clock.now(), userName: "ada", sign: () => "forged" };
      await mesh.run(successors().log.publish(firstEdit(chosenSuccessors, { name, node: id }, forger)));
      expect(successors().unverified()).toHaveLength(1);
    },
    isOnCard: () => stored().exists(),
    secretsOnCard: async () => (await stored().read())?.layers[0]?.secrets.map(({ content }) => content),
    dismissElsewhere: () => storeProgress(mesh.node("pi").documents.mesh, undefined, []),
    listAgain: (steps: RestoreStatus["remaining"]) =>
      storeProgress(mesh.node("pi").documents.mesh, { source, remarks: [], coordinator: null }, steps),
    killAndStart: async () => {
      mesh.crash("pi");
      await mesh.start("pi");
      await begin();
    },
    wait: (durationMs: number) => mesh.clock.advance(durationMs),
    continueWith: async (kitKey?: string) => {
      await restore().continue({ kitKey, password: TEST_PASSWORD }, mesh.caller());
      await settle();
    },
    continueWithoutKit: async (user = "ada") => {
      restore().continueWithoutSecrets(mesh.caller({ user }));
      await settle();
    },
  };
}

const HOUSE = { jobs: ["sync", "report"], rules: ["dusk", "frost"] };

it("brings back every part, even if an object needs one of a later part", async () => {
  const { begin, objects, status } = await found(await backupOf(HOUSE));
  objects.needs.set("sync", "frost");
  await begin();
  expect(objects.applied).toEqual(["report", "dusk", "frost", "sync"]);
  expect(status()).toEqual({ state: "done", remaining: [], remarks: [], needsKit: false });
});

it("names the nodes to replace first, and calls the steps that have failed without them pending", async () => {
  const { begin, lose, objects, status } = await found(await backupOf(HOUSE));
  for (const name of ["pi-b", "pi-c"]) lose(name);
  objects.refused.add("frost");
  await begin();
  expect(status().remaining.map(({ state }) => state)).toEqual(["waiting", "waiting", "waiting"]);
  expect(restoreText(status())).toMatch(
    /^2 nodes to replace: pi-b, pi-c\.\n.*\nPending .*\n- Restore rules: frost\n$/s,
  );
});

it("gives nothing of a lost node to a member that names itself its successor", async () => {
  const { begin, forgeChoice, lose, objects, status } = await found(await backupOf(HOUSE));
  lose("pi-b");
  await forgeChoice("pi-b");
  await begin();
  expect(objects.requests.at(-1)?.successorOf(sampleNodeId(7), "pi-b")).toBeUndefined();
  expect(status().state).toBe("waiting");
});

it("gives what a lost node had to the successor that a user has signed", async () => {
  const { begin, choose, objects } = await found(await backupOf(HOUSE));
  await choose("pi-b");
  await begin();
  expect(objects.requests.at(-1)?.successorOf(sampleNodeId(7), "pi-b")).toBe("node-id-pi");
});

it("reports that it is running before its steps are listed", async () => {
  const { dismiss, status } = await found(await backupOf(HOUSE));
  expect(status().state).toBe("running");
  await expect(dismiss()).rejects.toMatchObject({ code: "ABORTED" });
});

it("continues by itself after a kill, and restores nothing twice", async () => {
  const { begin, killAndStart, objects, status } = await found(await backupOf(HOUSE));
  objects.hanging.add("frost");
  await begin();
  expect(status().state).toBe("running");
  await killAndStart();
  expect(objects.applied).toEqual(["sync", "report", "dusk", "frost"]);
  expect(status()).toMatchObject({ state: "done" });
  expect(objects.requests.at(-1)).not.toHaveProperty("kitKey");
});

it("asks for the password and the kit if steps are left after a kill", async () => {
  const { begin, killAndStart, objects, status } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  objects.hanging.add("frost");
  await begin();
  await killAndStart();
  expect(status()).toMatchObject({ state: "incomplete", needsKit: true });
});

it("lists a failed step with its reason, and does not report success", async () => {
  const { begin, objects, status } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  await begin();
  expect(status()).toMatchObject({
    state: "incomplete",
    remaining: [{ id: "jobs/sync", problem: "sync was refused" }],
  });
});

it("erases the decrypted backup from the card after the first run, although steps are left", async () => {
  const { begin, isOnCard, objects } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  expect(isOnCard()).toBe(true);
  await begin();
  expect(isOnCard()).toBe(false);
});

it("erases a part's secrets from the card as soon as that part is back", async () => {
  const { begin, objects, secretsOnCard } = await found(await backupOf(HOUSE));
  objects.hanging.add("frost");
  await begin();
  expect(await secretsOnCard()).toEqual([]);
});

it("still has the secrets of an unfinished part after a kill", async () => {
  const { begin, killAndStart, objects } = await found(await backupOf(HOUSE));
  objects.needs.set("sync", "frost");
  objects.hanging.add("frost");
  await begin();
  await killAndStart();
  expect(objects.applied).toContain("sync");
  expect(objects.requests.at(-1)?.secrets).toHaveLength(2);
});

it("forgets the decrypted backup once another node has dismissed the restore", async () => {
  const house = await found(await backupOf(HOUSE));
  house.objects.refused.add("sync");
  await house.begin();
  const { remaining } = house.status();
  await house.dismissElsewhere();
  await house.listAgain(remaining);
  house.objects.refused.clear();
  await house.continueWithoutKit();
  expect(house.open()).toEqual(["jobs/sync"]);
});

it("ends its token when its first run has ended, and not before", async () => {
  const { begin, killAndStart, logOut, objects } = await found(await backupOf(HOUSE));
  objects.hanging.add("frost");
  await begin();
  expect(logOut).not.toHaveBeenCalled();
  await killAndStart();
  expect(logOut).toHaveBeenCalledOnce();
});

it("continues without the kit while the peer has not restarted", async () => {
  const { begin, continueWithoutKit, objects, open } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  await begin();
  objects.refused.clear();
  await continueWithoutKit();
  expect(open()).toEqual([]);
});

it("continues with the password alone soon after the kit's key was entered", async () => {
  const { begin, continueWith, objects, status } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  await begin();
  expect(status().needsKit).toBe(false);
  objects.refused.clear();
  await continueWith();
  expect(objects.requests.at(-1)).toMatchObject({ kitKey: kit.identity, password: TEST_PASSWORD });
  expect(status().state).toBe("done");
});

it("does not use the kit's key for another user than the one who entered it", async () => {
  const { begin, continueWithoutKit, objects, status } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  await begin();
  expect(status("bob").needsKit).toBe(true);
  await continueWithoutKit("bob");
  expect(objects.requests.at(-1)).toMatchObject({ kitKey: undefined });
});

it("forgets the kit's key after an hour", async () => {
  const { begin, continueWith, objects, status, wait } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  await begin();
  await wait(HOUR_MS);
  expect(status().needsKit).toBe(true);
  await expect(continueWith()).rejects.toMatchObject({ details: { fields: [{ field: "kitKey" }] } });
});

it("needs the kit to continue after a restart", async () => {
  const house = await found(await backupOf(HOUSE));
  house.objects.refused.add("sync");
  await house.begin();
  house.objects.refused.clear();
  await house.killAndStart();
  await house.continueWithoutKit();
  expect(house.status()).toMatchObject({ state: "incomplete", needsKit: true });
  await expect(house.continueWith((await newAgeKey()).identity)).rejects.toMatchObject({
    details: { fields: [{ field: "kitKey" }] },
  });
  await house.continueWith(kit.identity);
  expect(house.status()).toMatchObject({ state: "done", needsKit: false });
});

it("does not bring back an object that was deleted after it had been restored", async () => {
  const { begin, continueWith, objects } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  await begin();
  objects.refused.clear();
  objects.present.delete("report");
  await continueWith(kit.identity);
  expect([...objects.present]).toEqual(["dusk", "frost", "sync"]);
});

it("forgets its remaining steps when it is dismissed", async () => {
  const { begin, dismiss, objects, restore } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  await begin();
  await dismiss();
  expect(restore().isListed).toBe(false);
});

it("finishes the restore that the backed-up mesh had not finished", async () => {
  const unrestored = { steps: [{ id: "jobs/sync", title: "sync" }], file: await backupOf(HOUSE) };
  const { begin, objects } = await found(await backupOf({ rules: ["dusk"], [UNRESTORED]: unrestored }));
  await begin();
  expect(objects.applied).toEqual(["sync", "dusk"]);
});

it("says which secrets to change after a theft", async () => {
  const { begin, status } = await found(await backupOf(HOUSE), { stolen: true });
  await begin();
  expect(status().remarks).toEqual([expect.stringMatching(/change them: sync; report\.$/)]);
});

it("names every secret of a list that is too long for one remark", async () => {
  const jobs = Array.from({ length: 40 }, (_, index) => `API_KEY of the job number-${index}`);
  const { begin, status } = await found(await backupOf({ jobs }), { stolen: true });
  await begin();
  expect(status().remarks.join(" ")).toContain(jobs.join("; "));
});

it("does not restore what an admin left out when replacing the keys", async () => {
  const { begin, objects, restore } = await found(await backupOf(HOUSE, { leftOut: ["jobs/sync"] }));
  expect(Object.keys(restore().savedParts() ?? {})).not.toContain("jobs");
  await begin();
  expect(objects.applied).toEqual(["report", "dusk", "frost"]);
  expect(objects.requests.every(({ stolen }) => stolen)).toBe(true);
});

it("sets emergency stops before it takes over lost nodes, and everything else afterwards", () => {
  const parts = ["rules", "emergency-stops"].map((name) => ({
    name,
    description: name,
    schema: z.unknown(),
    save: () => undefined,
    compare: () => ({ names: [], differences: [] }),
  }));
  const layer = { origin: { meshId: "old", node: sampleNodeId(1) }, nodeNames: {}, parts: {}, secrets: [] };
  const sources = restoreSources({ parts: () => parts } as unknown as SourceComponents, {
    ids: [],
    layers: [layer, layer],
    request: {} as RestoreWork["request"],
  });
  expect(sources.map(({ name }) => name)).toEqual([
    "emergency-stops",
    "earlier-emergency-stops",
    "lost-nodes",
    "rules",
    "earlier-rules",
  ]);
});

it("lets no other node continue or dismiss a restore that is running", async () => {
  const { begin, mesh, objects } = await found(await backupOf(HOUSE));
  await mesh.add("other");
  objects.hanging.add("frost");
  await begin();
  const [{ restore }, call] = [mesh.peer("other").features.backups, mesh.caller({ at: "other" })];
  expect(restore.status(call).state).toBe("running");
  const secrets = { kitKey: kit.identity, password: TEST_PASSWORD };
  await expect(restore.continue(secrets, call)).rejects.toMatchObject({ code: "ABORTED" });
  await expect(restore.dismiss(call)).rejects.toMatchObject({ code: "ABORTED" });
});

it("does not repeat a step that a node which held the founder for dead has finished", async () => {
  const { begin, mesh, objects, open, restore, wait } = await found(await backupOf(HOUSE));
  await mesh.add("other");
  objects.refused.add("sync");
  objects.hanging.add("frost");
  await begin();
  objects.refused.clear();
  mesh.setSeenAs("pi", "dead", { by: "other" });
  const secrets = { kitKey: kit.identity, password: TEST_PASSWORD };
  await mesh.peer("other").features.backups.restore.continue(secrets, mesh.caller({ at: "other" }));
  await wait(60_000);
  expect(objects.present.delete("sync")).toBe(true);
  objects.released.resolve();
  await wait(60_000);
  expect([objects.present.has("sync"), open()]).toEqual([false, []]);
  expect(restore().status(mesh.caller()).state).toBe("done");
});

it("does not go on with its last part after a node which held the founder for dead has finished it", async () => {
  const { begin, mesh, objects, wait } = await found(await backupOf(HOUSE));
  await mesh.add("other");
  objects.hanging.add("dusk");
  await begin();
  mesh.setSeenAs("pi", "dead", { by: "other" });
  const secrets = { kitKey: kit.identity, password: TEST_PASSWORD };
  await mesh.peer("other").features.backups.restore.continue(secrets, mesh.caller({ at: "other" }));
  await wait(60_000);
  expect(objects.present.delete("frost")).toBe(true);
  objects.released.resolve();
  await wait(60_000);
  expect(objects.present.has("frost")).toBe(false);
});

it("erases the decrypted backup, and can be continued, if its token has expired before the first run", async () => {
  const { begin, continueWith, isOnCard, logIn, status } = await found(await backupOf(HOUSE));
  logIn.mockRejectedValue(new MeshError("UNAUTHENTICATED", "The token has expired"));
  await begin();
  expect([isOnCard(), status().state]).toEqual([false, "incomplete"]);
  await continueWith(kit.identity);
  expect(status().state).toBe("done");
});

it("notes the steps that are done for a caller who cannot sign", async () => {
  const { begin, mesh, objects, open, restore, wait } = await found(await backupOf(HOUSE));
  objects.refused.add("sync");
  await begin();
  objects.refused.clear();
  const signIntent = () => Promise.reject(new MeshError("PERMISSION_DENIED", "This login cannot sign"));
  restore().continueWithoutSecrets(mesh.caller({ context: { signIntent } }));
  await wait(60_000);
  expect([objects.applied.at(-1), open()]).toEqual(["sync", []]);
});
