import { join } from "node:path";
import type { ImageList } from "@pi-controller/images/contract";
import { describe, expect, it } from "vitest";
import type { MachineCluster } from "../support/machines/machine-cluster.ts";
import type { Cleanup } from "../support/peer-process.ts";
import { writeTinyImage } from "../support/program-images.ts";
import { waitFor } from "../support/wait.ts";

const PATIENTLY = { everyMs: 1_000 };
const REPOSITORY = "docker.io/library/note";

/** Tests uploading and deleting images against a real containerd. */
export function describeImages(cleanup: Cleanup, cluster: () => MachineCluster): void {
  describe("an uploaded image", () => {
    /** The lines of `ctr images list` on a node that took no upload. */
    async function imagesOfNode(): Promise<string[]> {
      const node = cluster().machine("pi-b");
      return (await node.run(["/usr/local/bin/k3s", "ctr", "images", "list"])).split("\n");
    }

    /** @returns its digest, once all nodes have it */
    async function upload(version: string): Promise<string> {
      const { command, machines, pictl } = cluster();
      const directory = cleanup.temporaryDirectory();
      await writeTinyImage(join(directory, "note.tar"), "note:1", version);
      await machines[0].copy(directory, `/root/${version}`);
      await pictl("apps", "images", "upload", `/root/${version}/note.tar`);
      const { items } = await command<ImageList>("GET", "images");
      return items.find(({ current, name }) => current && name === `${REPOSITORY}:1`)?.digest ?? "not listed";
    }

    it("takes over its tag, is pinned, and is deleted with its earlier uploads", async () => {
      const [earlier, later] = [await upload("earlier"), await upload("later")];
      const lines = await imagesOfNode();
      const lineOf = (name: string) => lines.find((line) => line.startsWith(`${name} `));
      expect(lineOf(`${REPOSITORY}:1`)).toContain(later);
      expect(lineOf(`${REPOSITORY}@${earlier}`)).toContain("io.cri-containerd.pinned=pinned");

      await cluster().pictl("apps", "images", "delete", "note:1", "--yes");
      const isGone = async () =>
        !(await imagesOfNode()).some((line) => line.includes(earlier) || line.includes(later));
      await waitFor("containerd has no name for either image", isGone, PATIENTLY);
    });
  });
}
