import { writePeerPackage } from "@pi-controller/hosts/testing";
import { afterEach, describe, expect, it } from "vitest";
import { expectAccessible } from "../../support/accessibility.ts";
import { nodeOf } from "../../support/acts.ts";
import { expectFits, openAsAdmin } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import type { TwoNodeUi } from "./shared.ts";

export function describeUpdatesPage(ui: () => TwoNodeUi): void {
  describe("the Updates page", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("plans and runs upgrades, and reports no new version for simulated nodes", async () => {
      const { browser, first, second } = ui();
      const directory = cleanup.temporaryDirectory();
      const processor = process.arch;
      const other = writePeerPackage(directory, { name: "nginx", version: "1.2.3", processor });
      const newer = writePeerPackage(directory, { version: "9.0.0", processor });
      const rename = async (displayName: string | null) =>
        first.send("PATCH", `/api/v2/nodes/${await nodeOf(first)}`, { displayName });
      await rename("Garage Pi");
      cleanup.add(() => rename(null));
      const { page, complaints } = await openAsAdmin(cleanup, browser, first, { path: "/updates" });
      const versions = page.getByRole("table", { name: "Node versions" });
      await versions.getByRole("rowheader", { name: "pi-b" }).waitFor();
      await page.getByRole("banner").getByText("Garage Pi").waitFor();
      await expectFits(page, "upgrades-none");

      await page.getByRole("button", { name: "Upload a package" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Files").setInputFiles(other.path);
      await dialog.getByRole("button", { name: "Upload", exact: true }).click();
      await dialog.getByText("Expected the Debian package pi-controller, but got nginx").waitFor();
      await dialog.getByLabel("Files").setInputFiles(newer.path);
      await dialog.getByRole("button", { name: "Upload", exact: true }).click();
      await dialog.waitFor({ state: "detached" });

      await page.getByRole("button", { name: "Upgrade…" }).click();
      await dialog.getByText("All 4 steps").waitFor();
      await expectFits(page, "upgrades-plan");
      await expectAccessible(page, "the plan of an upgrade");
      const password = dialog.getByLabel("Your password", { exact: true });
      await password.fill("not the password of anybody");
      await dialog.getByRole("button", { name: "Upgrade", exact: true }).click();
      await dialog.getByText("Wrong password").waitFor();
      await password.fill(first.access.password);
      await dialog.getByRole("button", { name: "Upgrade", exact: true }).click();
      await dialog.waitFor({ state: "detached" });

      // A user who looks at it from the other node sees the same.
      const elsewhere = await openAsAdmin(cleanup, browser, second, { path: "/updates" });
      await elsewhere.page.getByRole("region", { name: "Upgrade Pi-Controller to 9.0.0" }).waitFor();
      await expectFits(elsewhere.page, "upgrades-running");
      const simulated = page.getByRole("region", { name: "Upgrade Pi-Controller to 9.0.0 (simulated)" });
      await simulated.getByRole("status").getByText("Done").waitFor();
      await page.reload();
      await versions.getByText("Simulated: upgrades install nothing").nth(1).waitFor();
      expect(await versions.textContent()).not.toContain("9.0.0");
      await expectFits(page, "upgrades-done");
      await expectAccessible(page, "versions of nodes");

      await page.getByRole("button", { name: "Upgrade systems…" }).click();
      await dialog.getByText("All 4 steps").waitFor();
      await expectFits(page, "systems-plan");
      await expectAccessible(page, "the plan of an upgrade of systems");
      await dialog.getByLabel("Debian release").fill("trixie");
      await password.fill(first.access.password);
      await dialog.getByRole("button", { name: "Upgrade", exact: true }).click();
      await dialog.waitFor({ state: "detached" });
      const upgrade = page.getByRole("region", { name: "Upgrade Debian to trixie" });
      await upgrade.getByRole("status").getByText("Done").waitFor();
      const refused = /status of (400|401)/;
      expect([...complaints, ...elsewhere.complaints].filter((text) => !refused.test(text))).toEqual([]);
    });
  });
}
