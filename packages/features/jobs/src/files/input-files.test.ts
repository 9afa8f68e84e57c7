import { mkdtempSync } from "node:fs";
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  chunksOf,
  contentOf,
  FilesMesh,
  type FilesNode,
  fileOf,
  patiently,
} from "@pi-controller/files/testing";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { HOUR_MS } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import { inputFilesSchema } from "../contract/attachments.ts";
import { InputFiles } from "./input-files.ts";

const content = contentOf(2_000);
const { sha256 } = fileOf(content);
const upload = () => ({ bytes: content.byteLength, content: chunksOf(content) });

function createMesh() {
  const mesh = new FilesMesh();
  const markers = mkdtempSync(join(tmpdir(), "inputs-"));
  const clock = new VirtualClock();
  const needed = new Set<string>();
  onTestFinished(async () => {
    await mesh.close();
    await rm(markers, { recursive: true });
  });
  const startInputs = async ({ id, store }: FilesNode) => {
    const components = {
      clock,
      logger: silentLogger,
      files: store,
      isNeeded: (hash: string) => needed.has(hash),
    };
    const inputs = new InputFiles(components, join(markers, id));
    await inputs.start();
    return inputs;
  };
  const markersOf = ({ id }: FilesNode) => readdir(join(markers, id));
  return { mesh, clock, needed, startInputs, markers, markersOf };
}

describe("input files", () => {
  it("are uploaded to one node, and fetched by another", async () => {
    const { mesh, startInputs } = createMesh();
    const [one, other] = [await mesh.start("node-1000"), await mesh.start("node-1001")];
    const file = await (await startInputs(one)).add("data.bin", upload());
    expect(file).toEqual({ name: "data.bin", sha256, bytes: 2_000 });
    await expect.poll(() => other.store.holders(sha256), { timeout: 20_000 }).toEqual([one.id]);
    const [local] = await (await startInputs(other)).fetch([file]);
    expect(await readFile(local?.path ?? "")).toEqual(content);
  });

  it("are kept for a job although their markers cannot be listed", async () => {
    const { markers, mesh, needed, startInputs } = createMesh();
    const node = await mesh.start("node-1000");
    const before = await startInputs(node);
    await before.add("data.bin", upload());
    await before.stop();
    await rm(join(markers, node.id), { recursive: true });
    await writeFile(join(markers, node.id), "");
    needed.add(sha256);
    await startInputs(node);
    expect(await node.store.trim(0, () => false)).toEqual([]);
  });

  it("are kept while a job needs them, across restarts, and removed an hour later", async () => {
    const { clock, markersOf, mesh, needed, startInputs } = createMesh();
    const node = await mesh.start("node-1000");
    const before = await startInputs(node);
    await before.add("data.bin", upload());
    await before.stop();
    await startInputs(node);
    // Another feature makes room.
    expect(await node.store.trim(0, () => false)).toEqual([]);
    needed.add(sha256);
    await clock.advance(3 * HOUR_MS);
    needed.clear();
    await clock.advance(HOUR_MS - 1);
    expect(await node.store.trim(0, () => false)).toEqual([]);
    await clock.advance(1);
    await expect.poll(() => markersOf(node), { timeout: 20_000 }).toEqual([]);
    expect([node.store.has(sha256), clock.pendingTimers]).toEqual([false, 0]);
  });

  it("never schedule deletion of a file that another feature has stored", async () => {
    const { clock, mesh, startInputs } = createMesh();
    const node = await mesh.start("node-1000");
    await node.store.add(chunksOf(content), { maxBytes: 2_000 }, patiently());
    const inputs = await startInputs(node);
    await inputs.fetch([await inputs.add("k3s", upload())]);
    expect(clock.pendingTimers).toBe(0);
  });

  it.each(["../key", "/etc/passwd", "a/b", "..", ".profile", "-rf", "", "a\nb", "a\n"])(
    "cannot be named %j",
    (name) => {
      expect(inputFilesSchema.safeParse([{ name, sha256, bytes: 1 }]).error?.message).toContain("file name");
    },
  );
});
