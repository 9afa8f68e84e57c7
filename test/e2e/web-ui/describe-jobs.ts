import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { expectAccessible } from "../../support/accessibility.ts";
import { expectFits, goToPage, openAsAdmin } from "../../support/browser.ts";
import { Cleanup, type PeerProcess } from "../../support/peer-process.ts";
import type { OneNodeUi } from "./shared.ts";

export function describeJobsPage(ui: () => OneNodeUi): void {
  describe("the Jobs page", () => {
    const cleanup = new Cleanup();
    afterAll(() => cleanup.run());

    let peer: PeerProcess;
    let page: Page;
    let complaints: string[];
    beforeAll(async () => {
      ({ peer } = ui());
      ({ complaints, page } = await openAsAdmin(cleanup, ui().browser, peer));
    });
    afterEach(() => expect(complaints).toEqual([]));

    const button = (name: string) => page.getByRole("button", { name, exact: true });
    const field = (label: string) => page.getByLabel(label, { exact: true });
    const region = (name: string) => page.getByRole("region", { name, exact: true });

    it("runs a script, shows its output as text while it runs, and cancels it", async () => {
      await goToPage(page, "Jobs");
      await page.getByRole("link", { name: "New job" }).click();
      await field("Script").fill(
        String.raw`printf '<b>bold</b>\n\033[31mred\033[0m\n'; echo oops >&2; exec sleep 600`,
      );
      await field("All nodes").check();
      await field("Name").fill("hello");
      await region("Preview").getByText("limits are not enforced on pi-a").waitFor();
      await button("Run job").click();

      const output = page.getByRole("log", { name: "Output" });
      await output.getByText("<b>bold</b>", { exact: true }).waitFor();
      await output.getByText("red", { exact: true }).waitFor();
      await page.getByText("limits are not enforced on pi-a").waitFor();
      await button("Cancel job").click();
      await region("Runs").getByText("cancelled").first().waitFor();
      await button("Show output from pi-a").click();
      await page.getByRole("heading", { name: "Output from pi-a" }).waitFor();
      await output.getByText("oops", { exact: true }).waitFor();
      await expectFits(page, "job");
      await expectAccessible(page, "job");
    });

    it("previews, creates and pauses a schedule that fits no node, and lists it beside a failed job", async () => {
      await page.goto(`${peer.url}/new-job`);
      await field("What to run").selectOption("A command");
      await field("Command").fill("date");
      await field("When").selectOption("On a schedule");
      await field("Schedule").fill("30 2 * * *");
      await field("Name").fill("nightly");
      await page.getByText("More settings").click();
      await field("Memory in MiB").fill("900000");
      await region("Preview").getByText("not enough memory").waitFor();
      await region("Preview").getByRole("heading", { name: "Next runs" }).waitFor();
      await expectFits(page, "new-job");
      await expectAccessible(page, "new-job");
      await button("Create schedule").click();
      await button("Pause").click();
      await button("Resume").waitFor();
      await page.getByRole("link", { name: "All jobs" }).click();
      await page.getByRole("row", { name: /^nightly paused/ }).waitFor();
      await peer.send("POST", "/api/v2/jobs", { command: ["false"], placement: { kind: "all" } });
      await page.getByRole("row", { name: /^false failed pi-a: exited with code 1/ }).waitFor();
      await expectFits(page, "jobs");
      await expectAccessible(page, "jobs");
    });
  });
}
