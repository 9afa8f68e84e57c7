import { mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { FileStore } from "@pi-controller/files";
import { contentOf } from "@pi-controller/files/testing";
import { ifThere, startAll, stopAll } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { deriveKey, seal, unseal } from "@pi-controller/trust";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { jobAttachments } from "./attachments.ts";
import { secretValuesSchema } from "./contract/attachments.ts";
import { SWEEP_INTERVAL_MS } from "./files/sweeper.ts";
import type { OutputFile } from "./runner/runner.ts";
import { DepositStore } from "./secrets/deposit-store.ts";
import { type Audience, depositSchema, depositSecrets } from "./secrets/messages.ts";
import { combine } from "./secrets/shares.ts";
import { callBy, WiredNodes } from "./testing/wired-nodes.ts";

const values = { API_KEY: "hunter2-hunter2", CERTIFICATE: "line one\nline two ü" };
const ada = callBy("ada");
const DAY_MS = 86_400_000;
const anywhere: Audience = { kind: "lock", name: "jobs/backup" };

function vaultOf(node: NodeId) {
  const key = deriveKey(Buffer.from(node), "test");
  return {
    seal: (text: string) => seal(key, Buffer.from(text), "test"),
    open: (sealed: string) => Buffer.from(unseal(key, sealed, "test")).toString(),
  };
}

/** Nodes are referred to by their index. Node 0 takes the submissions. */
async function startMesh(count: number) {
  const root = await mkdtemp(join(tmpdir(), "attachments-"));
  const wires = new WiredNodes(count);
  const facts = {
    holders: new Map<string, NodeId>(),
    matching: new Set<NodeId>(),
    needed: new Set<string>(),
    outputs: [] as OutputFile[],
  };
  const start = async (id: NodeId) => {
    const node = wires.start(id);
    const files = { keep: () => () => {} } as unknown as FileStore;
    const attachments = jobAttachments(
      { ...node, files },
      {
        vault: vaultOf(id),
        isNeeded: (digest) => facts.needed.has(digest),
        matches: (_selector, asker) => facts.matching.has(asker),
        lockHolder: async (name) => facts.holders.get(name),
        outputFiles: async () => (id === wires.ids[1] ? facts.outputs : []),
      },
      join(root, id),
    );
    node.calls.add(attachments.procedures);
    await startAll(attachments.services, new AbortController().signal);
    return { ...node, ...attachments };
  };
  const nodes = await Promise.all(wires.ids.map(start));
  const at = (index: number) => nodes[index] ?? expect.unreachable();
  onTestFinished(async () => {
    await stopAll(nodes.flatMap(({ services }) => services));
    await rm(root, { recursive: true });
  });
  /** The sealed files on a node's disk. */
  const filesOf = async (id: NodeId) => {
    const directory = join(root, id, "secrets");
    const names = (await ifThere(readdir(directory))) ?? [];
    return Promise.all(names.map((name) => readFile(join(directory, name), "utf8")));
  };
  return {
    ...facts,
    wires,
    root,
    at,
    filesOf,
    distribute: (audience: Audience, secrets = values) =>
      at(0).secrets.distribute(
        { jobId: "backup", values: secrets, audience, keepUntilMs: wires.clock.now() + DAY_MS },
        ada,
      ),
    /** Also waits for a sweep that is under way. */
    async restart(index: number) {
      await stopAll(at(index).services);
      nodes[index] = await start(at(index).id);
    },
    /** The nodes whose disk and key are enough to read the secrets. */
    async readers(digest: string) {
      const found: NodeId[] = [];
      for (const id of wires.ids) {
        const deposits = (await filesOf(id)).map((text) =>
          depositSchema.parse(JSON.parse(vaultOf(id).open(text))),
        );
        if (
          combine(
            deposits.map(({ share }) => share),
            digest,
          )
        )
          found.push(id);
      }
      return found;
    },
  };
}

describe("the secrets of a job for named nodes", () => {
  it("are stored encrypted on those nodes only, and survive a restart", async () => {
    const mesh = await startMesh(4);
    const target = mesh.at(2).id;
    const binding = await mesh.distribute({ kind: "nodes", nodes: [target] });
    expect(binding).toEqual({
      names: ["API_KEY", "CERTIFICATE"],
      digest: expect.any(String),
      keepers: [target],
    });
    expect(mesh.wires.requests.map(({ to }) => to)).toEqual([target]);
    expect(await mesh.readers(binding.digest)).toEqual([target]);
    expect((await mesh.filesOf(target)).join()).not.toMatch(/hunter2|audience/);
    await expect(mesh.at(1).secrets.obtain("backup", binding)).rejects.toThrow(/may run the job/);

    await mesh.restart(2);
    for (const id of mesh.wires.ids) mesh.wires.unreachable.add(id);
    expect(await mesh.at(2).secrets.obtain("backup", binding)).toEqual(values);
  });

  it.each([
    { from: "another target", targets: [1, 2], readers: 1 },
    { from: "keepers", targets: [2], readers: 0 },
  ])("are fetched from $from by a target that was down", async ({ readers, targets }) => {
    const mesh = await startMesh(4);
    mesh.wires.unreachable.add(mesh.at(2).id);
    const binding = await mesh.distribute({
      kind: "nodes",
      nodes: targets.map((index) => mesh.at(index).id),
    });
    expect(await mesh.readers(binding.digest)).toHaveLength(readers);
    mesh.wires.unreachable.clear();
    expect(await mesh.at(2).secrets.obtain("backup", binding)).toEqual(values);
  });

  it("are bound to one job by a unique digest", async () => {
    const mesh = await startMesh(1);
    const audience: Audience = { kind: "nodes", nodes: mesh.wires.ids };
    const [one, other] = [await mesh.distribute(audience), await mesh.distribute(audience)];
    expect(one.digest).not.toBe(other.digest);
    await expect(mesh.at(0).secrets.obtain("thief", one)).rejects.toThrow("belong to another job");
  });

  it("are accepted up to the size limit", async () => {
    const mesh = await startMesh(2);
    const largest = { ...values, API_KEY: "x".repeat(32_700) };
    const binding = await mesh.distribute({ kind: "nodes", nodes: [mesh.at(1).id] }, largest);
    expect(await mesh.at(1).secrets.obtain("backup", binding)).toEqual(largest);
    expect(secretValuesSchema.safeParse({ KEY: "ü".repeat(17_000) }).error?.message).toContain("32 KiB");
  });
});

describe("the secrets of a job whose node is not known yet", () => {
  it("can be read only by the lock holder, and not by any single keeper", async () => {
    const mesh = await startMesh(5);
    const binding = await mesh.distribute(anywhere);
    expect(new Set(binding.keepers).size).toBe(3);
    for (const holder of [0, 1, 2, 3, 4]) {
      mesh.holders.set("jobs/backup", mesh.at(holder).id);
      expect(await mesh.at(holder).secrets.obtain("backup", binding)).toEqual(values);
      await expect(mesh.at((holder + 1) % 5).secrets.obtain("backup", binding)).rejects.toThrow(
        /may run the job/,
      );
    }
    expect(await mesh.readers(binding.digest)).toEqual([]);
  });

  it("survive the loss of one keeper, but not of two", async () => {
    const mesh = await startMesh(4);
    const binding = await mesh.distribute(anywhere);
    const runner = mesh.at(mesh.wires.ids.findIndex((id) => !binding.keepers.includes(id)));
    mesh.holders.set("jobs/backup", runner.id);
    mesh.wires.unreachable.add(binding.keepers[0] ?? "");
    expect(await runner.secrets.obtain("backup", binding)).toEqual(values);
    mesh.wires.unreachable.add(binding.keepers[1] ?? "");
    await expect(runner.secrets.obtain("backup", binding)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("are released to the holder of another lock only after a user allows it", async () => {
    const mesh = await startMesh(3);
    const binding = await mesh.distribute(anywhere);
    mesh.holders.set("jobs/backup/extra", mesh.at(1).id);
    const obtain = () => mesh.at(1).secrets.obtain("backup", binding, "jobs/backup/extra");
    await expect(obtain()).rejects.toThrow(/may run the job/);
    await mesh.at(0).secrets.admit(binding, "jobs/backup/extra", ada);
    expect(await obtain()).toEqual(values);
  });

  it("are released to a node once it matches the selector, and cached there", async () => {
    const mesh = await startMesh(4);
    const binding = await mesh.distribute({ kind: "selector", selector: "room=garden" });
    await expect(mesh.at(3).secrets.obtain("backup", binding)).rejects.toThrow(/may run the job/);
    mesh.matching.add(mesh.at(3).id);
    await mesh.at(3).secrets.obtain("backup", binding);
    for (const id of mesh.wires.ids) mesh.wires.unreachable.add(id);
    expect(await mesh.at(3).secrets.obtain("backup", binding)).toEqual(values);
  });

  it("keep their audience when another deposit reuses the digest", async () => {
    const mesh = await startMesh(3);
    const binding = await mesh.distribute(anywhere);
    const audience: Audience = { kind: "nodes", nodes: mesh.wires.ids };
    const deposit = { digest: binding.digest, share: [null, null, null], audience, keepUntilMs: 0 };
    for (const node of binding.keepers) await mesh.at(0).calls.call(depositSecrets, { node, deposit }, ada);
    await expect(mesh.at(1).secrets.obtain("backup", binding)).rejects.toThrow(/may run the job/);
    mesh.holders.set("jobs/backup", mesh.at(1).id);
    expect(await mesh.at(1).secrets.obtain("backup", binding)).toEqual(values);
  });

  it.each([
    { nodes: 1, away: [], keepers: 1, readers: 1 },
    { nodes: 2, away: [], keepers: 2, readers: 0 },
    { nodes: 5, away: [1, 2], keepers: 3, readers: 0 },
  ])("have $keepers keepers among $nodes nodes", async ({ away, keepers, nodes, readers }) => {
    const mesh = await startMesh(nodes);
    for (const index of away) mesh.wires.unreachable.add(mesh.at(index).id);
    const binding = await mesh.distribute(anywhere);
    expect(binding.keepers).toHaveLength(keepers);
    expect(await mesh.readers(binding.digest)).toHaveLength(readers);
    mesh.holders.set("jobs/backup", mesh.at(0).id);
    expect(await mesh.at(0).secrets.obtain("backup", binding)).toEqual(values);
  });

  it("use a node that is not responding as a keeper if there is no other", async () => {
    const mesh = await startMesh(2);
    mesh.wires.suspects.add(mesh.at(1).id);
    expect((await mesh.distribute(anywhere)).keepers).toHaveLength(2);
  });

  it("are rejected if only one keeper is available", async () => {
    const mesh = await startMesh(2);
    mesh.wires.unreachable.add(mesh.at(1).id);
    await expect(mesh.distribute(anywhere)).rejects.toThrow("two available nodes");
  });
});

describe("stored secrets", () => {
  it("create no file or timer until first used", async () => {
    const mesh = await startMesh(1);
    expect([await readdir(mesh.root), mesh.wires.clock.pendingTimers]).toEqual([[], 0]);
  });

  it("are rejected with an error that states the limit when a node is full", async () => {
    const mesh = await startMesh(2);
    const full = new MeshError("RESOURCE_EXHAUSTED", "A node can store the secrets of at most 2048 jobs");
    const add = vi.spyOn(DepositStore.prototype, "add").mockRejectedValue(full);
    onTestFinished(() => add.mockRestore());
    await expect(mesh.distribute(anywhere)).rejects.toThrow("at most 2048 jobs");
  });

  it("are deleted once they have expired and no job needs them", async () => {
    const mesh = await startMesh(1);
    const { clock } = mesh.wires;
    const countAfterSweep = async () => {
      await clock.advance(SWEEP_INTERVAL_MS);
      await mesh.restart(0);
      return (await mesh.filesOf(mesh.at(0).id)).length;
    };
    const { digest } = await mesh.distribute(anywhere);
    expect(await countAfterSweep()).toBe(1);
    clock.jumpTo(clock.now() + DAY_MS);
    mesh.needed.add(digest);
    expect(await countAfterSweep()).toBe(1);
    mesh.needed.clear();
    expect([await countAfterSweep(), clock.pendingTimers]).toEqual([0, 0]);
  });
});

describe("an output file", () => {
  async function startDownloads() {
    const mesh = await startMesh(2);
    const path = join(mesh.root, "output");
    const download = async (name: string) => {
      const call = { ...ada, signal: new AbortController().signal };
      const file = await mesh.at(0).downloads[0]?.run({ node: mesh.at(1).id, run: "run-1", name }, call);
      return buffer(file?.content ?? expect.unreachable());
    };
    return { ...mesh, path, download };
  }

  it.each([0, 1, 384 * 1024, 900_000])("of %i bytes is downloaded through another node", async (bytes) => {
    const { download, outputs, path } = await startDownloads();
    await writeFile(path, contentOf(bytes));
    outputs.push({ name: "report.csv", path, bytes });
    expect((await download("report.csv")).equals(contentOf(bytes))).toBe(true);
    await expect(download("other.csv")).rejects.toThrow("no output file other.csv");
  });

  it("fails to download if it is a symbolic link or is truncated", async () => {
    const { download, outputs, path } = await startDownloads();
    await writeFile(path, "key");
    await symlink(path, `${path}.link`);
    outputs.push({ name: "link", path: `${path}.link`, bytes: 3 }, { name: "short", path, bytes: 4 });
    await expect(download("link")).rejects.toThrow("ELOOP");
    await expect(download("short")).rejects.toMatchObject({ code: "DATA_LOSS" });
  });
});
