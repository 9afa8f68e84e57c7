// Features: nodes, machine
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { EventPage } from "@pi-controller/schema";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

describe.skipIf(skipWithout(capabilities.browser))(
  "a node that was off while another set three flags",
  () => {
    const cleanup = new Cleanup();
    let browser: Browser;
    let first: PeerProcess;
    let second: PeerProcess;

    const listed = async () => (await second.request("/api/v2/events?type=flags.*")).body as EventPage;

    /** @returns all that it has printed */
    function pictl(...args: readonly string[]): string {
      const env = {
        PICTL_URL: second.url,
        PICTL_TOKEN: second.access.apiToken,
        PICTL_CONFIG: join(cleanup.temporaryDirectory(), "pictl.json"),
      };
      const { stderr, stdout } = spawnSync(process.execPath, [join(bundleDirectory, "pictl.mjs"), ...args], {
        env,
        encoding: "utf8",
      });
      return stdout + stderr;
    }

    beforeAll(async () => {
      [first, second] = await startMesh(cleanup, 2);
      await second.kill("SIGTERM");
      for (const name of ["early", "lost", "late"])
        await first.send("PUT", `/api/v2/flags/${name}`, { value: 1 });
      await first.kill("SIGTERM");
      // As if retention had deleted it.
      {
        using log = new DatabaseSync(join(first.dataDirectory, "events.db"));
        log.exec(`DELETE FROM events WHERE body ->> '$.data.name' = 'lost'`);
      }
      first = cleanup.peer(await first.again());
      second = cleanup.peer(await second.again(["--join", first.meshAddress]));
      await waitFor("the missed events", async () => (await listed()).items.length > 0);
      browser = await launchBrowser(cleanup);
    }, 2 * PATIENCE_MS);
    afterAll(() => cleanup.run());

    it("lists the events that it could fetch, and the other as a gap", async () => {
      expect(await listed()).toMatchObject({
        items: [{ data: { name: "late" } }, { data: { name: "early" } }],
        gaps: [{ source: await nodeOf(first), count: 1 }],
      });
    });

    it("names the gap's node in pictl", () => {
      expect(pictl("events", "list")).toContain("This node has missed 1 event of pi-a between");
    });

    it("shows the gap on the Events page", async () => {
      const { page } = await openAsAdmin(cleanup, browser, second, { path: "/events" });
      await page.getByText("1 event of pi-a from before this time did not reach this node.").waitFor();
      await expectFits(page, "events-gap");
    });

    it("shows the other node's changes in the audit log of all nodes", () => {
      expect(pictl("security", "audit", "list-all")).toMatch(/pi-a .* lost /);
    });

    it("blinks the other node's LED from pictl and from its page", async () => {
      expect(pictl("nodes", "blink", "pi-a", "--duration", "5s")).toContain("This board is simulated");
      const { page } = await openAsAdmin(cleanup, browser, second, { path: `/nodes/${await nodeOf(first)}` });
      await page.getByRole("button", { name: "Blink LED" }).click();
      await page.getByText("no real LED blinks").waitFor();
      await expectFits(page, "node-blinking");
      await page.getByRole("button", { name: "Stop blinking" }).click();
      await page.getByRole("button", { name: "Blink LED" }).waitFor();
    });

    it("names a node that is off on the page of all audit logs", async () => {
      await first.kill("SIGTERM");
      const { page } = await openAsAdmin(cleanup, browser, second, { path: "/security/audit?node=all" });
      await page.getByText("Not listed, for lack of an answer: pi-a.").waitFor();
      await expectFits(page, "audit-all");
    });
  },
);
