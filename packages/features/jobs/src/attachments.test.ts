import { hash, randomBytes } from "node:crypto";
import { readdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { openedAt, TestMesh } from "@pi-controller/feature/testing";
import type { FileStore } from "@pi-controller/files";
import { contentOf } from "@pi-controller/files/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { DAY_MS, type NodeId } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { jobAttachments } from "./attachments.ts";
import { secretValuesSchema } from "./contract/attachments.ts";
import { SWEEP_INTERVAL_MS } from "./files/sweeper.ts";
import { manifest } from "./manifest.ts";
import { FormerShares, keptSecretOf } from "./migrations/shares.ts";
import type { OutputFile } from "./runner/runner.ts";
import type { JobSecrets } from "./secrets/job-secrets.ts";
import { type Audience, depositSecrets, type StandingSecrets } from "./secrets/messages.ts";
import { savedValues } from "./secrets/saved-values.ts";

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
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      const attachments = jobAttachments(
        { ...context, files: { keep: () => () => {} } as unknown as FileStore },
        {
          isNeeded: (digest) => facts.needed.has(digest),
          hasFinished: async (lock) => facts.finished.has(lock),
          matches: (_selector, asker) => facts.matching.has(asker),
          lockHolder: async (name) => facts.holders.get(name),
          standingSecrets: async () => facts.standing,
          outputFiles: async () => (node.id === ids[1] ? facts.outputs : []),
        },
        context.paths.directory,
      );
      return { attachments };
    },
  });
  await mesh.add(...ids.map((id) => ({ id, name: id.toLowerCase() })));
  const at = (index: number) => mesh.peer(sampleNodeId(index)).features.attachments;
  return Object.assign(mesh, facts, {
    ids,
    at,
    outsiderOf: ({ keepers }: { readonly keepers: readonly NodeId[] }) =>
      ids.findIndex((id) => !keepers.includes(id)),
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
    /** The running nodes that hold the secrets. */
    readers: (digest: string) =>
      mesh.peers.flatMap(({ features, node }) =>
        features.attachments.secrets.secrets.get(digest) ? [node.id] : [],
      ),
  });
}

describe("the secrets of a job for named nodes", () => {
  it("are stored on those nodes only, and survive a restart", async () => {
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
    expect(mesh.readers(binding.digest)).toEqual([target]);
    await expect(mesh.obtain(1, "backup", binding)).rejects.toThrow(/may have the secret/);

    await mesh.restart(target);
    mesh.partition([target]);
    expect(await mesh.obtain(2, "backup", binding)).toEqual(values);
  });

  it.each([
    { from: "another target", targets: [1, 2], readers: 1 },
    { from: "keepers", targets: [2], readers: 3 },
  ])("are fetched from $from by a target that was down", async ({ readers, targets }) => {
    const mesh = await startMesh(4);
    mesh.makeUnreachable(sampleNodeId(2));
    const binding = await mesh.distribute({
      kind: "nodes",
      nodes: targets.map((index) => sampleNodeId(index)),
    });
    expect(mesh.readers(binding.digest)).toHaveLength(readers);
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
  it("are on three keepers, which hand them only to the holder of its lock", async () => {
    const mesh = await startMesh(5);
    const binding = await mesh.distribute(anywhere);
    expect(new Set(binding.keepers).size).toBe(3);
    for (const holder of [0, 1, 2, 3, 4]) {
      mesh.holders.set("jobs/backup", sampleNodeId(holder));
      expect(await mesh.obtain(holder, "backup", binding)).toEqual(values);
    }
    expect(mesh.readers(binding.digest).toSorted()).toEqual(binding.keepers.toSorted());
    mesh.holders.clear();
    await expect(mesh.obtain(mesh.outsiderOf(binding), "backup", binding)).rejects.toThrow(
      /may have the secret/,
    );
  });

  it("survive the loss of two keepers, but not of all", async () => {
    const mesh = await startMesh(4);
    const binding = await mesh.distribute(anywhere);
    const runner = mesh.ids.findIndex((id) => !binding.keepers.includes(id));
    mesh.holders.set("jobs/backup", sampleNodeId(runner));
    for (const keeper of binding.keepers.slice(0, 2)) mesh.makeUnreachable(keeper);
    expect(await mesh.obtain(runner, "backup", binding)).toEqual(values);
    mesh.makeUnreachable(binding.keepers[2] ?? "");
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
    const mesh = await startMesh(4);
    const binding = await mesh.distribute(anywhere);
    mesh.holders.set("jobs/backup/extra", sampleNodeId(mesh.outsiderOf(binding)));
    const obtain = () => mesh.obtain(mesh.outsiderOf(binding), "backup", binding, "jobs/backup/extra");
    await expect(obtain()).rejects.toThrow(/may have the secret/);
    await mesh.run(mesh.at(0).secrets.admit(binding, "jobs/backup/extra", mesh.caller()));
    expect(await obtain()).toEqual(values);
  });

  it("are released to a node once it matches the selector, and cached there", async () => {
    const mesh = await startMesh(4);
    const binding = await mesh.distribute({ kind: "selector", selector: "room=garden" });
    const runner = mesh.outsiderOf(binding);
    await expect(mesh.obtain(runner, "backup", binding)).rejects.toThrow(/may have the secret/);
    mesh.matching.add(sampleNodeId(runner));
    await mesh.obtain(runner, "backup", binding);
    mesh.partition([sampleNodeId(runner)]);
    expect(await mesh.obtain(runner, "backup", binding)).toEqual(values);
  });

  it("keep their audience when they are deposited again", async () => {
    const mesh = await startMesh(4);
    const binding = await mesh.distribute(anywhere);
    const { text = "" } =
      mesh.peer(binding.keepers[0] ?? "").features.attachments.secrets.secrets.get(binding.digest) ?? {};
    const terms = { audience: { kind: "nodes" as const, nodes: mesh.ids }, keepUntilMs: 0 };
    for (const node of binding.keepers) await mesh.call(depositSecrets, { node, text, terms });
    await expect(mesh.obtain(mesh.outsiderOf(binding), "backup", binding)).rejects.toThrow(
      /may have the secret/,
    );
  });

  it.each([
    { nodes: 1, away: [], keepers: 1, readers: 1 },
    { nodes: 2, away: [1], keepers: 1, readers: 1 },
    { nodes: 5, away: [1, 2], keepers: 3, readers: 3 },
  ])("have $keepers keepers among $nodes nodes", async ({ away, keepers, nodes, readers }) => {
    const mesh = await startMesh(nodes);
    for (const index of away) mesh.makeUnreachable(sampleNodeId(index));
    const binding = await mesh.distribute(anywhere);
    expect(binding.keepers).toHaveLength(keepers);
    expect(mesh.readers(binding.digest)).toHaveLength(readers);
    mesh.holders.set("jobs/backup", sampleNodeId(0));
    expect(await mesh.obtain(0, "backup", binding)).toEqual(values);
  });

  it("use a node that is not responding as a keeper if there is no other", async () => {
    const mesh = await startMesh(2);
    mesh.setSeenAs(sampleNodeId(1), "suspect");
    expect((await mesh.distribute(anywhere)).keepers).toHaveLength(2);
  });
});

describe("the secrets of a schedule or service", () => {
  async function submitAmong(count: number, audience: Audience = anywhere) {
    const mesh = await startMesh(count);
    const binding = await mesh.distribute(audience);
    mesh.standing.push({ binding, audience });
    for (const { features } of mesh.peers) features.attachments.secrets.update();
    await mesh.clock.advance(10_000);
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

  it.each([1, 2, 3])("survive when all nodes of a mesh of %i are replaced one by one", async (count) => {
    const { grow, mesh, runOn } = await submitAmong(count);
    for (let index = 0; index <= count; index++) {
      await grow();
      await mesh.remove(sampleNodeId(index));
      await mesh.clock.advance(30_000);
    }
    expect(await runOn(mesh.ids.length - 1)).toEqual(values);
  });

  it("do not leave the nodes that the job names", async () => {
    const { binding, grow, mesh } = await submitAmong(1, { kind: "nodes", nodes: [sampleNodeId(0)] });
    await grow();
    expect(mesh.readers(binding.digest)).toEqual([sampleNodeId(0)]);
  });

  it("do not follow another job that names their digest", async () => {
    const { binding, grow, mesh } = await submitAmong(1, { kind: "nodes", nodes: [sampleNodeId(0)] });
    mesh.standing.unshift({ binding, audience: { kind: "nodes", nodes: [sampleNodeId(1)] } });
    await grow();
    expect(mesh.readers(binding.digest)).toEqual([sampleNodeId(0)]);
  });

  it("stay in backups although another job names their digest", async () => {
    const { binding, mesh } = await submitAmong(1);
    mesh.standing.unshift({ binding, audience: { kind: "lock", name: "jobs/other" } });
    mesh.at(0).secrets.update();
    await mesh.clock.advance(1_000);
    expect(openedAt(mesh.node(sampleNodeId(0)))).toMatchObject([{ digest: binding.digest }]);
  });
});

describe("the shares of 0.4.0", () => {
  const text = JSON.stringify({ jobId: "backup", salt: "c2FsdA==", isFixed: false, values });
  const digest = hash("sha256", text);
  const pads = [randomBytes(Buffer.byteLength(text)), randomBytes(Buffer.byteLength(text))] as const;
  const last = Buffer.from(
    Buffer.from(text).map((byte, at) => byte ^ pads[0].readUInt8(at) ^ pads[1].readUInt8(at)),
  );
  const parts: (string | null)[] = [...pads, last].map((part) => part.toString("base64"));

  /** The first three of four nodes are the keepers, and only the first one runs. */
  async function upgradeOne({ isStanding }: { readonly isStanding: boolean }) {
    const mesh = await startMesh(4);
    const binding = { names: Object.keys(values), digest, keepers: mesh.ids.slice(0, 3) };
    const terms = { audience: anywhere, keepUntilMs: mesh.clock.now() + DAY_MS };
    for (const index of [0, 1, 2])
      await mesh.at(index).secrets.secrets.keep(keptSecretOf(digest, [parts.with(index, null)], terms));
    mesh.standing.push({ binding, audience: anywhere });
    for (const index of [0, 1]) mesh.at(index).secrets.update();
    await mesh.clock.advance(100);
    const copies = [0, 1].flatMap((index) => openedAt(mesh.node(sampleNodeId(index))));
    if (!isStanding) mesh.standing.length = 0;
    for (const id of mesh.ids.slice(1)) mesh.crash(id);
    await mesh.clock.advance(120_000);
    return { binding, copies, mesh };
  }

  it("become the secret once a second keeper has been upgraded", async () => {
    const { mesh } = await upgradeOne({ isStanding: true });
    expect(mesh.readers(digest)).toEqual([]);
    await mesh.start(sampleNodeId(1));
    await mesh.clock.advance(120_000);
    expect(
      [0, 1].map((index) =>
        mesh
          .at(index)
          .secrets.secrets.all()
          .map(([each]) => each),
      ),
    ).toEqual([[digest], [digest]]);
  });

  it("are combined only by the node that runs a one-off job", async () => {
    const { binding, mesh } = await upgradeOne({ isStanding: false });
    for (const index of [2, 3]) await mesh.start(sampleNodeId(index));
    await expect(mesh.obtain(3, "backup", binding)).rejects.toMatchObject({ code: "UNAVAILABLE" });
    mesh.holders.set("jobs/backup", sampleNodeId(3));
    expect(await mesh.obtain(3, "backup", binding)).toEqual(values);
  });

  it("come with the terms that two keepers agree on, whoever answers first", async () => {
    const { binding, mesh } = await upgradeOne({ isStanding: false });
    for (const index of [1, 2, 3]) await mesh.start(sampleNodeId(index));
    const audience = { kind: "nodes", nodes: [sampleNodeId(0), sampleNodeId(3)] };
    const terms = { audience, keepUntilMs: mesh.clock.now() + DAY_MS };
    await mesh.at(0).secrets.secrets.keep(keptSecretOf(digest, [parts.with(0, null)], terms));
    mesh.holders.set("jobs/backup", sampleNodeId(3));
    const shares = new FormerShares({
      ...mesh.peer(sampleNodeId(3)).contextOf(manifest),
      secrets: mesh.at(3).secrets.secrets,
      standingSecrets: async () => [],
      mayFetch: async () => false,
    });
    expect(await mesh.run(shares.collect(binding))).toMatchObject({ text, note: { audience: anywhere } });
  });

  it("are restored from a backup of two keepers, despite a forged part", async () => {
    const { binding, copies } = await upgradeOne({ isStanding: true });
    expect(savedValues("backup", binding, [{ digest, piece: 1, content: "AAAA" }, ...copies])).toEqual(
      values,
    );
    expect(savedValues("backup", binding, copies.slice(0, 2))).toBeUndefined();
  });
});

describe("stored secrets", () => {
  it("create no file or timer until first used", async () => {
    const mesh = await startMesh(1);
    expect([await readdir(mesh.node(sampleNodeId(0)).directory), mesh.clock.pendingTimers]).toEqual([[], 0]);
  });

  it("are rejected with an error that states the limit when a node is full", async () => {
    const mesh = await startMesh(1);
    await mesh.at(0).secrets.deposit("x".repeat(4 * 1024 ** 2), {});
    await expect(mesh.distribute(anywhere)).rejects.toThrow("at most 2048 jobs, and 4 MiB");
  });

  it("are deleted before they expire if their job has finished", async () => {
    const mesh = await startMesh(1);
    await mesh.distribute(anywhere);
    mesh.finished.add("jobs/backup");
    await mesh.clock.advance(SWEEP_INTERVAL_MS);
    await expect.poll(() => mesh.at(0).secrets.secrets.all()).toEqual([]);
  });

  it("are deleted once they have expired and no job needs them", async () => {
    const mesh = await startMesh(1);
    const { clock } = mesh;
    const countAfterSweep = async () => {
      await clock.advance(SWEEP_INTERVAL_MS);
      await mesh.restart(sampleNodeId(0));
      return mesh.at(0).secrets.secrets.all().length;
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
