import { join } from "node:path";
import type { DeploymentView } from "@pi-controller/deployments/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { TwoClusters } from "../support/machines/two-clusters.ts";
import { Cleanup } from "../support/peer-process.ts";
import { writeProgramImage } from "../support/program-images.ts";
import { waitFor } from "../support/wait.ts";

const NAME = "banner";
const IMAGE = `${NAME}:current`;
const PATIENTLY = { withinMs: 240_000, everyMs: 1_000 };
/** As process 1, httpd would ignore SIGTERM and hold up each update. */
const SERVE = ["sh", "-c", "trap exit TERM; httpd -f -p 8080 -h /www & wait"];

/** Updates, automatic rollback and undo, with real pods in two clusters. */
export function describeRollouts(clusters: () => TwoClusters): void {
  const cleanup = new Cleanup();
  const status = async () => (await clusters().command<DeploymentView>("GET", `deployments/${NAME}`)).status;

  /** Uploads a web server under the same tag each time. */
  async function upload(page: string): Promise<void> {
    const archive = join(cleanup.temporaryDirectory(), `${NAME}.tar`);
    await writeProgramImage(archive, { reference: IMAGE, files: { "www/index.html": page }, command: SERVE });
    await clusters().machines[0].copy(archive, `/root/${NAME}.tar`);
    await clusters().pictl("apps", "images", "upload", `/root/${NAME}.tar`);
  }

  async function apply(changes: object = {}): Promise<void> {
    const app = { name: NAME, image: IMAGE, port: 8080, clusters: ["edge", "home"] };
    const source = JSON.stringify({ ...app, rollout: { stable_seconds: 0 }, ...changes });
    await clusters().command("POST", "deployments", { source });
  }

  /** Waits until the latest revision has the given outcome, and both clusters run `revision` and serve `page`. */
  async function settles(rollout: "complete" | "rolled-back", revision: number, page: string): Promise<void> {
    const units = ["edge", "home"].map((cluster) => ({ cluster, revision, state: "Available" }));
    const check = async (): Promise<true> => {
      expect(await status()).toMatchObject({ rollout, units });
      expect(await clusters().pictl("apps", "call", NAME, "web", "/")).toBe(page);
      return true;
    };
    await waitFor(`revision ${revision} serves "${page}"`, check, PATIENTLY);
  }

  describe("an update", () => {
    beforeAll(async () => {
      await upload("first");
      await apply();
      await settles("complete", 1, "first");
    });

    afterAll(async () => {
      await cleanup.run();
      await clusters().command("DELETE", `deployments/${NAME}`);
    });

    it("that cannot work is rolled back, and never reaches the second cluster", async () => {
      await apply({ command: ["false"], rollout: { timeout_seconds: 3 } });
      await settles("rolled-back", 1, "first");
      expect((await status()).summary).toContain("Revision 2 was rolled back, because it failed in edge");
      const { edge, home } = clusters();
      const query = ["classruntime", NAME, "--namespace=apps"];
      const runtimes = await Promise.all(
        [edge, home].map((admin) => admin.get<{ metadata: { generation: number } }>(...query)),
      );
      expect(runtimes.map(({ metadata }) => metadata.generation)).toEqual([3, 1]);
    });

    it("that works is undone by one command, even though its image has replaced the earlier one", async () => {
      await upload("second");
      await apply();
      await settles("complete", 3, "second");
      await clusters().pictl("apps", "undo", "--kind", "cluster", NAME, "--no-wait");
      await settles("complete", 4, "first");
    });
  });
}
