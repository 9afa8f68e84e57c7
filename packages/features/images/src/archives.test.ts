import { existsSync } from "node:fs";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { ImageMesh, type ImageNode } from "./testing/image-mesh.ts";

const NAMES = ["a", "b", "c", "d", "e"];
const { signal } = new AbortController();

let mesh: ImageMesh;
let uploader: ImageNode;
let digest: string;

const imagesAt = (name: string) => mesh.peer(name).features.images;
const holders = () => NAMES.filter((name) => imagesAt(name).files.list().length > 0);

/** The nodes' disks work in real time. */
function eventually(check: () => unknown): Promise<void> {
  return vi.waitFor(
    async () => {
      await mesh.clock.advance(1_000);
      await check();
    },
    { interval: 5, timeout: 20_000 },
  );
}

beforeEach(async () => {
  mesh = new ImageMesh();
  uploader = await mesh.addNode("a");
  for (const name of NAMES.slice(1)) await mesh.addNode(name);
  const { items } = await uploader.upload([
    { names: ["nginx:latest"], layer: "one", architecture: "arm64", exposes: ["80/tcp"] },
  ]);
  digest = items[0]?.digest ?? "";
  await eventually(() => expect(holders()).toHaveLength(3));
});

describe("an upload to a mesh without a cluster", () => {
  it("is found by any name that Docker takes for the same image", async () => {
    const { archives } = imagesAt("e");
    for (const name of ["nginx", "library/nginx:latest", "docker.io/nginx"])
      expect(await archives.find(name)).toEqual({ digest, platforms: ["linux/arm64"], exposedPorts: [80] });
    for (const name of ["nginx:1", "ghcr.io/nginx", "nginx:"])
      expect(await archives.find(name)).toBeUndefined();
  });

  it("goes only to its keepers and the node that fetches it, until it is deleted", async () => {
    const [user = "", bystander] = NAMES.filter((name) => !holders().includes(name));
    const fetched = imagesAt(user).archives.fetch(digest, signal);
    await eventually(async () => {
      const [image] = (await uploader.library.list()).items;
      expect(image?.nodes.filter(({ state }) => state === "stored").map(({ name }) => name)).toContain(user);
    });
    expect(existsSync((await fetched).path)).toBe(true);
    expect(holders()).toEqual(NAMES.filter((name) => name !== bystander));

    await uploader.library.delete("nginx", false, mesh.caller({ at: "a" }));
    await eventually(() => expect(holders()).toEqual([]));
    await expect(imagesAt(user).archives.fetch(digest, signal)).rejects.toThrow("Upload it again");
  });

  it("is neither found nor fetched while it is under review", async () => {
    mesh.users.removeAsStolen("ada");
    const { archives } = imagesAt("a");
    await expect(archives.find("nginx")).rejects.toThrow("is under review");
    await expect(archives.fetch(digest, signal)).rejects.toMatchObject({ code: "NOT_FOUND" });
  });
});
