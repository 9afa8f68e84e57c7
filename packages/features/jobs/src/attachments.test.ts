import { readdir, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { Vault } from "@pi-controller/feature/state";
import { TestMesh } from "@pi-controller/feature/testing";
import type { FileStore } from "@pi-controller/files";
import { contentOf } from "@pi-controller/files/testing";
import { ifThere } from "@pi-controller/runtime";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { DAY_MS, MeshError, type NodeId } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { jobAttachments } from "./attachments.ts";
import { secretValuesSchema } from "./contract/attachments.ts";
import { SWEEP_INTERVAL_MS } from "./files/sweeper.ts";
import { manifest } from "./manifest.ts";
import { secretProblems } from "./problems/secret-problems.ts";
import type { OutputFile } from "./runner/runner.ts";
import { DepositStore } from "./secrets/deposit-store.ts";
import type { JobSecrets } from "./secrets/job-secrets.ts";
import { type Audience, depositSchema, depositSecrets } from "./secrets/messages.ts";
import type { StandingSecrets } from "./secrets/resharing.ts";
import { combine } from "./secrets/shares.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./secrets/resharing.ts";

const values = { API_KEY: "hunter2-hunter2", CERTIFICATE: "line one\nline two ü" };
const anywhere: Audience = { kind: "lock", name: "jobs/backup" };

/** Nodes are referred to by their index. Node 0 takes the submissions. */
async function startMesh(count: number) {
  const ids = Array.from({ length: count }, (_, index) => sampleNodeId(index));
  const facts = {
    finished: new Set<string>(),
    holders: new Map<string, NodeId>(),
    matching: new Set<NodeId>(),
    needed: new Set<string>(),
    outputs: [] as OutputFile[],
    standing: [] as StandingSecrets[],
  };
  /** Kept for the nodes that are down, too. */
  const disks = new Map<NodeId, { readonly directory: string; readonly vault: Vault }>();
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      const { paths, vault } = context;
      disks.set(node.id, { directory: join(paths.directory, "secrets"), vault });
      const attachments = jobAttachments(
        { ...context, files: { keep: () => () => {} } as unknown as FileStore },
        {
          vault,
          isNeeded: (digest) => facts.needed.has(digest),
          hasFinished: async (lock) => facts.finished.has(lock),
          matches: (_selector, asker) => facts.matching.has(asker),
          lockHolder: async (name) => facts.holders.get(name),
          standingSecrets: async () => facts.standing,
          outputFiles: async () => (node.id === ids[1] ? facts.outputs : []),
        },
        paths.directory,
      );
      return { attachments };
    },
  });
  await mesh.add(...ids.map((id) => ({ id, name: id.toLowerCase() })));
  const at = (index: number) => mesh.peer(sampleNodeId(index)).features.attachments;
  const diskOf = (id: NodeId) => disks.get(id) ?? expect.unreachable();
  /** The sealed files on a node's disk. */
  const filesOf = async (id: NodeId) => {
    const { directory } = diskOf(id);
    const names = (await ifThere(readdir(directory))) ?? [];
    return Promise.all(names.map((name) => readFile(join(directory, name), "utf8")));
  };
  return Object.assign(mesh, facts, {
    ids,
    at,
    diskOf,
    filesOf,
    distribute: (audience: Audience, secrets = values) =>
      mesh.run(
        at(0).secrets.distribute(
          { jobId: "backup", values: secrets, audience, keepUntilMs: mesh.clock.now() + DAY_MS },
          mesh.caller(),
        ),
      ),
    obtain: (index: number, ...args: Parameters<JobSecrets["obtain"]>) =>
      mesh.run(at(index).secrets.obtain(...args)),
    /** Crashes a node without the others noticing. */
    makeUnreachable(id: NodeId) {
      mesh.setSeenAs(id, "alive");
      mesh.crash(id);
    },
    /** The nodes whose disk and key are enough to read the secrets. */
    async readers(digest: string) {
      const found: NodeId[] = [];
      for (const id of ids) {
        const { vault } = diskOf(id);
        const shares = (await filesOf(id)).map(
          (text) => depositSchema.parse(JSON.parse(vault.open(text))).share,
        );
        if (combine(shares, digest)) found.push(id);
      }
      return found;
    },
  });
}

describe("the secrets of a job for named nodes", () => {
  it("are stored encrypted on those nodes only, and survive a restart", async () => {
    const mesh = await startMesh(4);
    const target = sampleNodeId(2);
    const requests = mesh.peers.map(({ network }) => vi.spyOn(network, "request"));
    const binding = await mesh.distribute({ kind: "nodes", nodes: [target] });
    expect(binding).toEqual({
      names: ["API_KEY", "CERTIFICATE"],
      digest: expect.any(String),
      keepers: [target],
    });
    expect(requests.flatMap(({ mock }) => mock.calls.map(([to]) => to))).toEqual([target]);
    expect(await mesh.readers(binding.digest)).toEqual([target]);
    expect((await mesh.filesOf(target)).join()).not.toMatch(/hunter2|audience/);
    await expect(mesh.obtain(1, "backup", binding)).rejects.toThrow(/may run the job/);

    await mesh.restart(target);
    mesh.partition([target]);
    expect(await mesh.obtain(2, "backup", binding)).toEqual(values);
  });

  it.each([
    { from: "another target", targets: [1, 2], readers: 1 },
    { from: "keepers", targets: [2], readers: 0 },
  ])("are fetched from $from by a target that was down", async ({ readers, targets }) => {
    const mesh = await startMesh(4);
    mesh.makeUnreachable(sampleNodeId(2));
    const binding = await mesh.distribute({
      kind: "nodes",
      nodes: targets.map((index) => sampleNodeId(index)),
    });
    expect(await mesh.readers(binding.digest)).toHaveLength(readers);
    await mesh.start(sampleNodeId(2));
    expect(await mesh.obtain(2, "backup", binding)).toEqual(values);
  });

  it("are bound to one job by a unique digest", async () => {
    const mesh = await startMesh(1);
    const audience: Audience = { kind: "nodes", nodes: mesh.ids };
    const [one, other] = [await mesh.distribute(audience), await mesh.distribute(audience)];
    expect(one.digest).not.toBe(other.digest);
    await expect(mesh.obtain(0, "thief", one)).rejects.toThrow("belong to another job");
  });

  it("are accepted up to the size limit", async () => {
    const mesh = await startMesh(2);
    const largest = { ...values, API_KEY: "x".repeat(32_700) };
    const binding = await mesh.distribute({ kind: "nodes", nodes: [sampleNodeId(1)] }, largest);
    expect(await mesh.obtain(1, "backup", binding)).toEqual(largest);
    expect(secretValuesSchema.safeParse({ KEY: "ü".repeat(17_000) }).error?.message).toContain("32 KiB");
  });
});

describe("the secrets of a job whose node is not known yet", () => {
  it("can be read only by the lock holder, and not by any single keeper", async () => {
    const mesh = await startMesh(5);
    const binding = await mesh.distribute(anywhere);
    expect(new Set(binding.keepers).size).toBe(3);
    for (const holder of [0, 1, 2, 3, 4]) {
      mesh.holders.set("jobs/backup", sampleNodeId(holder));
      expect(await mesh.obtain(holder, "backup", binding)).toEqual(values);
      await expect(mesh.obtain((holder + 1) % 5, "backup", binding)).rejects.toThrow(/may run the job/);
    }
    expect(await mesh.readers(binding.digest)).toEqual([]);
  });

  it("survive the loss of one keeper, but not of two", async () => {
    const mesh = await startMesh(4);
    const binding = await mesh.distribute(anywhere);
    const runner = mesh.ids.findIndex((id) => !binding.keepers.includes(id));
    mesh.holders.set("jobs/backup", sampleNodeId(runner));
    mesh.makeUnreachable(binding.keepers[0] ?? "");
    expect(await mesh.obtain(runner, "backup", binding)).toEqual(values);
    mesh.makeUnreachable(binding.keepers[1] ?? "");
    await expect(mesh.obtain(runner, "backup", binding)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("are reported with advice while their only keeper is down", async () => {
    const mesh = await startMesh(1);
    const binding = await mesh.distribute(anywhere);
    await mesh.add({ id: sampleNodeId(1), name: "b" }, { id: sampleNodeId(2), name: "c" });
    mesh.holders.set("jobs/backup", sampleNodeId(1));
    expect(await mesh.obtain(1, "backup", binding)).toEqual(values);
    const { name } = mesh.node(sampleNodeId(0));
    mesh.crash(name);
    await expect(mesh.obtain(1, "backup", binding)).rejects.toThrow(
      `Start ${name}, or submit the job again with its secrets`,
    );
  });

  it("are released to the holder of another lock only after a user allows it", async () => {
    const mesh = await startMesh(3);
    const binding = await mesh.distribute(anywhere);
    mesh.holders.set("jobs/backup/extra", sampleNodeId(1));
    const obtain = () => mesh.obtain(1, "backup", binding, "jobs/backup/extra");
    await expect(obtain()).rejects.toThrow(/may run the job/);
    await mesh.run(mesh.at(0).secrets.admit(binding, "jobs/backup/extra", mesh.caller()));
    expect(await obtain()).toEqual(values);
  });

  it("are released to a node once it matches the selector, and cached there", async () => {
    const mesh = await startMesh(4);
    const binding = await mesh.distribute({ kind: "selector", selector: "room=garden" });
    await expect(mesh.obtain(3, "backup", binding)).rejects.toThrow(/may run the job/);
    mesh.matching.add(sampleNodeId(3));
    await mesh.obtain(3, "backup", binding);
    mesh.partition([sampleNodeId(3)]);
    expect(await mesh.obtain(3, "backup", binding)).toEqual(values);
  });

  it("keep their audience when another deposit reuses the digest", async () => {
    const mesh = await startMesh(3);
    const binding = await mesh.distribute(anywhere);
    const audience: Audience = { kind: "nodes", nodes: mesh.ids };
    const deposit = { digest: binding.digest, share: [null, null, null], audience, keepUntilMs: 0 };
    for (const node of binding.keepers) await mesh.call(depositSecrets, { node, deposit });
    await expect(mesh.obtain(1, "backup", binding)).rejects.toThrow(/may run the job/);
    mesh.holders.set("jobs/backup", sampleNodeId(1));
    expect(await mesh.obtain(1, "backup", binding)).toEqual(values);
  });

  it.each([
    { nodes: 1, away: [], keepers: 1, readers: 1 },
    { nodes: 2, away: [], keepers: 2, readers: 0 },
    { nodes: 5, away: [1, 2], keepers: 3, readers: 0 },
  ])("have $keepers keepers among $nodes nodes", async ({ away, keepers, nodes, readers }) => {
    const mesh = await startMesh(nodes);
    for (const index of away) mesh.makeUnreachable(sampleNodeId(index));
    const binding = await mesh.distribute(anywhere);
    expect(binding.keepers).toHaveLength(keepers);
    expect(await mesh.readers(binding.digest)).toHaveLength(readers);
    mesh.holders.set("jobs/backup", sampleNodeId(0));
    expect(await mesh.obtain(0, "backup", binding)).toEqual(values);
  });

  it("use a node that is not responding as a keeper if there is no other", async () => {
    const mesh = await startMesh(2);
    mesh.setSeenAs(sampleNodeId(1), "suspect");
    expect((await mesh.distribute(anywhere)).keepers).toHaveLength(2);
  });

  it("are rejected if only one keeper is available", async () => {
    const mesh = await startMesh(2);
    mesh.makeUnreachable(sampleNodeId(1));
    await expect(mesh.distribute(anywhere)).rejects.toThrow("two available nodes");
  });
});

describe("the secrets of a schedule or service", () => {
  async function submitAmong(count: number, audience: Audience = anywhere) {
    const mesh = await startMesh(count);
    const binding = await mesh.distribute(audience);
    mesh.standing.push({ jobId: "backup", binding, audience });
    return {
      binding,
      mesh,
      grow: async (joinedAtMs = mesh.clock.now() + 1) => {
        const id = sampleNodeId(mesh.ids.length);
        mesh.ids.push(id);
        await mesh.add({ id, name: id.toLowerCase(), joinedAtMs });
        await mesh.clock.advance(30_000);
      },
      runOn: (index: number) => {
        mesh.holders.set("jobs/backup", sampleNodeId(index));
        mesh.matching.add(sampleNodeId(index));
        return mesh.obtain(index, "backup", binding);
      },
    };
  }

  it.each([1, 2])("survive the loss of any node once a mesh of %i has grown to three", async (count) => {
    const { grow, mesh, runOn } = await submitAmong(count);
    while (mesh.ids.length < 3) await grow();
    for (const [index, id] of mesh.ids.entries()) {
      mesh.crash(id);
      expect(await runOn((index + 1) % 3)).toEqual(values);
      await mesh.start(id);
    }
  });

  it.each([1, 2])("are readable on no further node once a mesh of %i has grown to four", async (count) => {
    const { binding, grow, mesh } = await submitAmong(count);
    const readers = await mesh.readers(binding.digest);
    while (mesh.ids.length < 4) await grow();
    expect(await mesh.readers(binding.digest)).toEqual(readers);
    expect(await mesh.filesOf(sampleNodeId(3))).toEqual([]);
    await expect(mesh.obtain(2, "backup", binding)).rejects.toThrow(/may run the job/);
  });

  it.each([1, 2, 3])("survive when all nodes of a mesh of %i are replaced one by one", async (count) => {
    const { grow, mesh, runOn } = await submitAmong(count);
    for (let index = 0; index <= count; index++) {
      await grow();
      await mesh.remove(sampleNodeId(index));
      await mesh.clock.advance(30_000);
    }
    expect(await runOn(mesh.ids.length - 1)).toEqual(values);
  });

  it("spread although one keeper has replaced its share by a copy", async () => {
    const { grow, mesh, runOn } = await submitAmong(2, { kind: "selector", selector: "" });
    await runOn(0);
    await grow();
    mesh.crash(sampleNodeId(0));
    expect(await runOn(2)).toEqual(values);
  });

  it("are still found after nodes were admitted under a clock that was behind", async () => {
    const { grow, mesh, runOn } = await submitAmong(1);
    await grow();
    await mesh.remove(sampleNodeId(0));
    for (const joinedAtMs of [1, 2, 3]) await grow(joinedAtMs);
    expect(await runOn(4)).toEqual(values);
  });

  it("do not leave the nodes that the job names", async () => {
    const { grow, mesh } = await submitAmong(1, { kind: "nodes", nodes: [sampleNodeId(0)] });
    await grow();
    expect(await mesh.filesOf(sampleNodeId(1))).toEqual([]);
  });
});

describe("a bad file of secrets", () => {
  const node = sampleNodeId(0);

  async function storeOnAll(count: number) {
    const mesh = await startMesh(count);
    const audience: Audience = { kind: "nodes", nodes: mesh.ids };
    const binding = await mesh.distribute(audience);
    return {
      mesh,
      path: join(mesh.diskOf(node).directory, binding.digest),
      obtain: () => mesh.obtain(0, "backup", binding),
      problems: () => secretProblems(mesh.at(0).deposits, [{ audience, binding, jobId: "backup" }], "pi-a"),
    };
  }

  it("is listed if it is damaged, until another node's copy has replaced it", async () => {
    const { obtain, path, problems } = await storeOnAll(2);
    await writeFile(path, "damaged");
    expect(await problems()).toMatchObject([{ title: "pi-a cannot read the secrets of the job backup" }]);
    expect(await obtain()).toEqual(values);
    expect(await problems()).toEqual([]);
  });

  it("is named as the reason if no other node has a copy", async () => {
    const { obtain, path } = await storeOnAll(1);
    await writeFile(path, "damaged");
    await expect(obtain()).rejects.toThrow("The file with the job's secrets is damaged");
  });

  it.each(["file", "directory"])("holds up its job only while the %s cannot be read", async (kind) => {
    const { mesh, obtain, path, problems } = await storeOnAll(1);
    const blocked = kind === "file" ? path : dirname(path);
    await rename(blocked, `${blocked}.intact`);
    // Unlike permissions, a link to itself stops root too.
    await symlink(blocked, blocked);
    await mesh.restart(node);
    await expect(obtain()).rejects.toMatchObject({ code: "UNAVAILABLE" });
    expect(await problems()).toMatchObject([{ text: expect.stringContaining("cannot be read (ELOOP)") }]);

    await rm(blocked);
    await rename(`${blocked}.intact`, blocked);
    expect(await problems()).toEqual([]);
    expect(await obtain()).toEqual(values);
  });
});

describe("stored secrets", () => {
  it("create no file or timer until first used", async () => {
    const mesh = await startMesh(1);
    expect([await readdir(mesh.node(sampleNodeId(0)).directory), mesh.clock.pendingTimers]).toEqual([[], 0]);
  });

  it("are rejected with an error that states the limit when a node is full", async () => {
    const mesh = await startMesh(2);
    const full = new MeshError("RESOURCE_EXHAUSTED", "A node can store the secrets of at most 2048 jobs");
    const add = vi.spyOn(DepositStore.prototype, "add").mockRejectedValue(full);
    onTestFinished(() => add.mockRestore());
    await expect(mesh.distribute(anywhere)).rejects.toThrow("at most 2048 jobs");
  });

  it("are deleted before they expire if their job has finished", async () => {
    const mesh = await startMesh(1);
    await mesh.distribute(anywhere);
    mesh.finished.add("jobs/backup");
    await mesh.clock.advance(SWEEP_INTERVAL_MS);
    await expect.poll(() => mesh.filesOf(sampleNodeId(0))).toEqual([]);
  });

  it("are deleted once they have expired and no job needs them", async () => {
    const mesh = await startMesh(1);
    const { clock } = mesh;
    const countAfterSweep = async () => {
      await clock.advance(SWEEP_INTERVAL_MS);
      await mesh.restart(sampleNodeId(0));
      return (await mesh.filesOf(sampleNodeId(0))).length;
    };
    const { digest } = await mesh.distribute(anywhere);
    expect(await countAfterSweep()).toBe(1);
    mesh.setTime(clock.now() + DAY_MS);
    mesh.needed.add(digest);
    expect(await countAfterSweep()).toBe(1);
    mesh.needed.clear();
    expect([await countAfterSweep(), clock.pendingTimers]).toEqual([0, 0]);
  });
});

describe("an output file", () => {
  async function startDownloads() {
    const mesh = await startMesh(2);
    const path = join(mesh.node(sampleNodeId(1)).directory, "output");
    const download = async (name: string) => {
      const call = { ...mesh.caller(), signal: new AbortController().signal };
      const output = mesh.at(0).downloads[0] ?? expect.unreachable();
      const file = await mesh.run(output.run({ node: sampleNodeId(1), run: "run-1", name }, call));
      return mesh.run(buffer(file.content));
    };
    return { outputs: mesh.outputs, problems: mesh.problems, path, download };
  }

  it.each([0, 1, 384 * 1024, 900_000])("of %i bytes is downloaded through another node", async (bytes) => {
    const { download, outputs, path } = await startDownloads();
    await writeFile(path, contentOf(bytes));
    outputs.push({ name: "report.csv", path, bytes });
    expect((await download("report.csv")).equals(contentOf(bytes))).toBe(true);
    await expect(download("other.csv")).rejects.toThrow("no output file other.csv");
  });

  it("fails to download if it is a symbolic link or is truncated", async () => {
    const { download, outputs, path, problems } = await startDownloads();
    await writeFile(path, "key");
    await symlink(path, `${path}.link`);
    outputs.push({ name: "link", path: `${path}.link`, bytes: 3 }, { name: "short", path, bytes: 4 });
    await expect(download("link")).rejects.toMatchObject({ code: "INTERNAL" });
    expect(problems).toMatchObject([{ fields: { error: { code: "ELOOP" } } }]);
    await expect(download("short")).rejects.toMatchObject({ code: "DATA_LOSS" });
  });
});
