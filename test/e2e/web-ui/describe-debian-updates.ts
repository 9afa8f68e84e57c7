import { afterEach, describe, expect, it } from "vitest";
import { expectAccessible } from "../../support/accessibility.ts";
import { expectFits, goToPage, openAsAdmin } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import type { TwoNodeUi } from "./shared.ts";

export function describeDebianUpdates(ui: () => TwoNodeUi): void {
  describe("the panel for Debian's updates", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("lists updates, installs them, and sets a weekly window", async () => {
      const { browser, first } = ui();
      const { page, complaints } = await openAsAdmin(cleanup, browser, first, { path: "/updates" });
      const dialog = page.getByRole("dialog");
      const confirm = async (name: string) => {
        await dialog.getByLabel("Your password", { exact: true }).fill(first.access.password);
        await dialog.getByRole("button", { name, exact: true }).click();
        await dialog.waitFor({ state: "detached" });
      };
      const row = page.getByRole("table", { name: "Pending updates" }).getByRole("row", { name: "pi-b" });
      await page
        .getByRole("region", { name: "Debian’s updates" })
        .getByRole("button", { name: "Check now" })
        .click();
      await row.getByRole("button", { name: "Details" }).click();
      await dialog.getByRole("rowheader", { name: "example-library" }).waitFor();
      await expectAccessible(page, "a node's pending updates");
      await dialog.getByRole("button", { name: "Close" }).click();

      await page.getByRole("button", { name: "Install updates…" }).click();
      await dialog.getByText("There is no rollback").waitFor();
      await confirm("Install");
      await page
        .getByRole("region", { name: "Install Debian's updates on 2 nodes" })
        .getByRole("status")
        .getByText("Done")
        .waitFor();
      await row.getByText("needed").waitFor();

      await page.getByRole("button", { name: "Set a window…" }).click();
      await dialog.getByLabel("Opens at").fill("4:30 am");
      await dialog.getByLabel("Restart nodes that need it").check();
      await dialog.getByText("They stay off").waitFor();
      await expectFits(page, "debian-window");
      await expectAccessible(page, "the weekly window");
      await confirm("Save");
      await page.getByText("Sun at 04:30").waitFor();
      await expectFits(page, "debian-updates");
      await page.getByRole("button", { name: "Remove the window" }).click();
      await dialog.getByRole("button", { name: "Remove the window" }).click();
      await page.getByRole("button", { name: "Set a window…" }).waitFor();

      await goToPage(page, "Overview");
      await page.getByText("Updates need a restart on pi-a, pi-b").waitFor();
      await expectFits(page, "debian-reminder");
      expect(complaints).toEqual([]);
    });
  });
}
