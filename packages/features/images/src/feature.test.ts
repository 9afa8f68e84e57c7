import { ForgedEdits } from "@pi-controller/feature/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type Image, uploads } from "./contract/index.ts";
import { ImageMesh, type ImageNode } from "./testing/image-mesh.ts";

const TAG = "docker.io/library/app:1";
const pinned = ({ digest }: Image): string => `docker.io/library/app@${digest}`;

let mesh: ImageMesh;
let first: ImageNode;
let second: ImageNode;

beforeEach(async () => {
  mesh = new ImageMesh();
  first = await startInCluster("first");
  second = await startInCluster("second");
});

async function startInCluster(name: string): Promise<ImageNode> {
  const node = await mesh.addNode(name);
  node.joinCluster();
  return node;
}

/** Lets the nodes retry until `check` passes. Their disks work in real time. */
function eventually(check: () => unknown): Promise<void> {
  return vi.waitFor(
    async () => {
      await mesh.clock.advance(1_000);
      await check();
    },
    { interval: 5, timeout: 20_000 },
  );
}

/** Waits for the nodes' states of the newest image, in any order. */
function statesBecome(...states: readonly string[]): Promise<void> {
  return eventually(async () => {
    const [image] = (await first.library.list()).items;
    expect(image?.nodes.map(({ state }) => state).toSorted()).toEqual(states);
  });
}

async function upload(layer: string, architecture = "arm64"): Promise<Image> {
  const { items } = await first.upload([{ names: ["app:1"], layer, architecture }]);
  expect(items).toHaveLength(1);
  return items[0] as Image;
}

describe("an uploaded image", () => {
  it("gets its tag although a member has forged an upload with a huge sequence number", async () => {
    await upload("one");
    const forger = new ForgedEdits(mesh.node("second"), uploads.kind);
    const edit = forger.all()[0] ?? expect.fail("No edit");
    const content = { ...edit.content, digest: `sha256:${"0".repeat(64)}`, sequence: 2 ** 48 - 1 };
    const name = uploads.nameOf(content);
    await mesh.run(forger.put(forger.altered(edit, { id: name, name, content })));
    const digests = [];
    for (const layer of ["two", "three", "four", "five"]) digests.push((await upload(layer)).digest);
    expect(new Set(digests).size).toBe(4);
  });

  it("is imported by every cluster node and is visible to the planner", async () => {
    const image = await upload("one");
    await statesBecome("ready", "ready");
    expect(second.files.list()).toHaveLength(1);
    expect(Object.fromEntries(second.k3s.imported)).toEqual({
      [TAG]: image.digest,
      [pinned(image)]: image.digest,
    });
    expect(await second.library.find("app:1")).toEqual({
      architectures: ["arm64"],
      digest: image.digest,
      pinnedReference: pinned(image),
    });
    expect(await second.library.find("app:2")).toBeUndefined();
  });

  it("gets its third copy on a node that joins the mesh later", async () => {
    await upload("one");
    const late = await mesh.addNode("late");
    await statesBecome("ready", "ready", "stored");
    expect(late.files.list()).toHaveLength(1);
  });

  it("is copied to a fourth node only once that joins a cluster", async () => {
    await startInCluster("third");
    const image = await upload("one");
    const late = await mesh.addNode("late");
    await statesBecome("ready", "ready", "ready");
    expect(late.files.list()).toEqual([]);
    late.joinCluster();
    await statesBecome("ready", "ready", "ready", "ready");
    expect(late.k3s.imported.get(TAG)).toBe(image.digest);
  });

  it("gets a third copy on a node outside a two-node cluster", async () => {
    const outsider = await mesh.addNode("outsider");
    await upload("one");
    await statesBecome("ready", "ready", "stored");
    expect([outsider.files.list().length, outsider.k3s.imported.size]).toEqual([1, 0]);
  });

  it("is imported once K3s is running again, and reimported after manual removal", async () => {
    second.k3s.isRunning = false;
    const image = await upload("one");
    await statesBecome("failed", "ready");
    second.k3s.isRunning = true;
    await statesBecome("ready", "ready");
    second.k3s.imported.clear();
    await eventually(async () => {
      await mesh.clock.advance(600_000);
      expect(second.k3s.imported.get(TAG)).toBe(image.digest);
    });
  });

  it("is a problem of a node for as long as that node cannot import it", async () => {
    const problems = () => mesh.peer("second").features.images.problems?.onRequest?.();
    second.k3s.isRunning = false;
    await upload("one");
    await statesBecome("failed", "ready");
    expect(await problems()).toMatchObject([
      { title: "Container images are missing on second", text: `${TAG}: K3s is not running.` },
    ]);
    second.k3s.isRunning = true;
    await statesBecome("ready", "ready");
    expect(await problems()).toEqual([]);
  });

  it("takes over its tag, while the earlier upload stays available by digest", async () => {
    const earlier = await upload("one");
    const later = await upload("two");
    await eventually(() => expect(second.k3s.imported.size).toBe(3));
    expect(second.k3s.imported.get(TAG)).toBe(later.digest);
    expect(await second.library.find(pinned(earlier))).toMatchObject({ digest: earlier.digest });
  });

  it("is not imported for another architecture, but still untags the earlier upload", async () => {
    const earlier = await upload("one");
    await statesBecome("ready", "ready");
    await upload("two", "amd64");
    await statesBecome("unsupported", "unsupported");
    expect([...second.k3s.imported.keys()]).toEqual([pinned(earlier)]);
  });

  it("evicts the oldest of three uploads, unless a deployment uses it", async () => {
    const used = await upload("one");
    mesh.imageUsers = [{ deployment: "shop", image: pinned(used) }];
    const later = [await upload("two"), await upload("three"), await upload("four"), await upload("five")];
    const kept = (await first.library.list()).items.map(({ digest }) => digest);
    expect(kept).toEqual([used, ...later.slice(1)].map(({ digest }) => digest).toReversed());
  });

  it("is rejected with its whole archive if it would replace a K3s system image", async () => {
    const system = { names: ["rancher/mirrored-pause:3.6"], layer: "other" };
    await expect(first.upload([{ names: ["app:1"] }, system])).rejects.toThrow("is part of K3s");
    expect([(await first.library.list()).items, first.files.list()]).toEqual([[], []]);
  });

  it("is found without the prefix that Podman adds", async () => {
    const { items } = await first.upload([{ names: ["localhost/app:1"] }]);
    expect(await first.library.find("app:1")).toMatchObject({
      pinnedReference: `localhost/app@${items[0]?.digest}`,
    });
  });

  it("is not stored for a login that cannot sign", async () => {
    const caller = { ...mesh.caller(), signIntent: () => Promise.reject(new Error("cannot sign")) };
    await expect(first.upload([{ names: ["app:1"] }], caller)).rejects.toThrow("cannot sign");
    expect(first.files.list()).toEqual([]);
  });

  it("reaches a new node after its uploader's access was stolen, once it is renewed", async () => {
    await upload("one");
    await statesBecome("ready", "ready");
    mesh.users.removeAsStolen("ada");
    const caller = mesh.users.signer("grace");
    const late = await startInCluster("late");
    await eventually(async () =>
      expect((await late.library.list()).items).toMatchObject([{ confirmed: false }]),
    );
    await expect(late.library.renew(caller)).rejects.toThrow(`never accepted ${TAG}`);
    expect(await late.library.find("app:1")).toBeUndefined();
    await second.library.renew(caller);
    await statesBecome("ready", "ready", "ready");
  });
});

describe("deleting an image", () => {
  let image: Image;
  beforeEach(async () => {
    image = await upload("one");
    await statesBecome("ready", "ready");
  });

  it("removes it from K3s and from the disks", async () => {
    await second.library.delete("app:1", false, mesh.caller());
    await eventually(() => {
      for (const node of [first, second])
        expect([node.k3s.imported.size, node.files.list()]).toEqual([0, []]);
    });
    await expect(first.library.delete("app:1", false, mesh.caller())).rejects.toMatchObject({
      code: "NOT_FOUND",
    });
  });

  it("takes effect on a node that was down", async () => {
    const { files } = second;
    await mesh.stop("second");
    await first.library.delete("app:1", false, mesh.caller());
    expect([second.k3s.imported.size, files.list().length]).toEqual([2, 1]);
    await mesh.start("second");
    await eventually(() => expect([second.k3s.imported.size, second.files.list()]).toEqual([0, []]));
  });

  it("requires force while a deployment uses it", async () => {
    mesh.imageUsers = [{ deployment: "shop", image: pinned(image) }];
    await expect(first.library.delete("app:1", false, mesh.caller())).rejects.toThrow(/shop.*--force/);
    await first.library.delete("app:1", true, mesh.caller());
    expect((await first.library.list()).items).toEqual([]);
  });

  it("requires force while an app uses it by its tag", async () => {
    mesh.imageUsers = [{ deployment: "wiki (Compose app)", image: "app:1" }];
    await expect(first.library.delete("app:1", false, mesh.caller())).rejects.toThrow(/wiki.*--force/);
  });

  it("requires force while an app uses it without Podman's prefix", async () => {
    await first.upload([{ names: ["localhost/wiki:1"], layer: "wiki" }]);
    mesh.imageUsers = [{ deployment: "notes", image: "wiki:1" }];
    await expect(first.library.delete("localhost/wiki:1", false, mesh.caller())).rejects.toThrow(
      /notes.*--force/,
    );
  });

  it("accepts a name without Podman's prefix", async () => {
    await first.upload([{ names: ["localhost/wiki:1"], layer: "wiki" }]);
    await first.library.delete("wiki:1", false, mesh.caller());
    expect(await first.library.find("localhost/wiki:1")).toBeUndefined();
  });

  it("prefers the exact name to one with Podman's prefix", async () => {
    await first.upload([{ names: ["localhost/app:1"], layer: "podman" }]);
    await first.library.delete("app:1", false, mesh.caller());
    expect((await first.library.list()).items.map(({ name }) => name)).toEqual(["localhost/app:1"]);
  });

  it("cannot be undone once no node has its archive", async () => {
    await first.library.delete("app:1", false, mesh.caller());
    const undoing = () =>
      mesh.call(
        uploads.procedures.undo,
        { name: TAG, digest: image.digest },
        { context: { isDryRun: true } },
      );
    await eventually(() => expect(undoing()).rejects.toThrow("Upload it again"));
  });

  it("by undoing its upload is refused while a deployment uses it", async () => {
    mesh.imageUsers = [{ deployment: "shop", image: pinned(image) }];
    await expect(mesh.call(uploads.procedures.undo, { name: TAG, digest: image.digest })).rejects.toThrow(
      "shop",
    );
  });
});
