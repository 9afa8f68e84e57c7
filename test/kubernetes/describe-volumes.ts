import { join } from "node:path";
import type { AppliedFile, DeploymentView } from "@pi-controller/deployments/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { TwoClusters } from "../support/machines/two-clusters.ts";
import { Cleanup } from "../support/peer-process.ts";
import { writeProgramImage } from "../support/program-images.ts";
import { waitFor } from "../support/wait.ts";

const NAME = "diary";
const IMAGE = `${NAME}:1`;
const HOST = "diary.example";
const PATIENTLY = { withinMs: 240_000, everyMs: 1_000 };
/** Appends `WORD` to a file at each start, and serves that file. */
const SERVE = [
  "sh",
  "-c",
  "trap exit TERM; echo -n $WORD >> /data/index.html; httpd -f -p 8080 -h /data & wait",
];

/** Volumes with real pods. The clusters have no ingress controller, so a host is checked only as far as its Ingress. */
export function describeVolumes(clusters: () => TwoClusters): void {
  const cleanup = new Cleanup();
  const names = (kind: string) => clusters().edge.kubectl("get", kind, "--namespace=apps", "--output=name");

  function apply(word: string, changes: object = {}, dryRun = false): Promise<AppliedFile> {
    const app = {
      name: NAME,
      image: IMAGE,
      port: 8080,
      env: { WORD: word },
      volumes: ["data:/data"],
      host: HOST,
    };
    const source = JSON.stringify({ ...app, rollout: { stable_seconds: 0 }, ...changes });
    return clusters().command<AppliedFile>("POST", "deployments", { source, dryRun });
  }

  async function serves(page: string): Promise<void> {
    const check = async () => (await clusters().pictl("apps", "call", NAME, "web", "/")) === page;
    await waitFor(`${NAME} serves "${page}"`, check, PATIENTLY);
  }

  describe("an app with a volume and a host", () => {
    beforeAll(async () => {
      const archive = join(cleanup.temporaryDirectory(), `${NAME}.tar`);
      await writeProgramImage(archive, { reference: IMAGE, files: { "data/.keep": "" }, command: SERVE });
      await clusters().machines[0].copy(archive, `/root/${NAME}.tar`);
      await clusters().pictl("apps", "images", "upload", `/root/${NAME}.tar`);
      await apply("a", { clusters: ["edge"] });
      await serves("a");
    });
    afterAll(() => cleanup.run());

    it("reports its address and the node of its volume", async () => {
      const status = async () =>
        (await clusters().command<DeploymentView>("GET", `deployments/${NAME}`)).status;
      await expect
        .poll(status)
        .toMatchObject({ urls: [`http://${HOST}`], units: [{ functions: [{ volumeNode: "pi-d" }] }] });
    });

    it("is unchanged by the same file once its volume is bound", async () => {
      expect((await apply("a", { clusters: ["edge"] })).deployments).toMatchObject([{ change: "unchanged" }]);
    });

    it("keeps its host from another app", async () => {
      const { deployments } = await apply("a", { name: "other" }, true);
      expect(deployments[0]?.plan.obstacles.join()).toContain(`belongs to the app ${NAME}`);
    });

    it("keeps its files through an update", async () => {
      await apply("b");
      await serves("ab");
    });

    it("finds its files again after a deletion, although the file names no cluster", async () => {
      await clusters().pictl("apps", "delete", "--kind", "cluster", NAME, "--yes");
      await waitFor("the Ingress is gone", async () => !(await names("ingresses")).includes(NAME), PATIENTLY);
      await apply("c");
      await serves("abc");
    });

    it("loses its volume when the user asks for that", async () => {
      await clusters().pictl("apps", "delete", "--kind", "cluster", NAME, "--delete-volumes", "--yes");
      await waitFor("the claim is gone", async () => !(await names("pvc")).includes(NAME), PATIENTLY);
    });
  });
}
