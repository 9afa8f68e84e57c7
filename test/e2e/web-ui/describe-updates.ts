import { mkdirSync } from "node:fs";
import { basename } from "node:path";
import { writePeerPackage } from "@pi-controller/hosts/testing";
import { afterEach, describe, expect, it } from "vitest";
import { ownArchitecture } from "../../../scripts/package/architecture.ts";
import { capabilities, skipWithout } from "../../capabilities.ts";
import { expectAccessible } from "../../support/accessibility.ts";
import { expectFits, goToPage, openAsAdmin } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import { writeSignedDescription } from "../../support/publisher.ts";
import { releaseKey, releaseServer } from "../../support/release-folder.ts";
import type { TwoNodeUi } from "./shared.ts";

const version = "9.1.0";
const MARKUP = '<img src="x" alt="markup">';
const changelog = `## ${version}\n\n**Pins**\n\n- Outputs switch sooner.\n- A name such as ${MARKUP} is shown as it is.\n`;

export function describeUpdatesPanel(ui: () => TwoNodeUi): void {
  describe.skipIf(skipWithout(capabilities.repositories))("the panel of new releases", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("turns checks on, shows what is new as text, and upgrades with one confirmation", async () => {
      const { browser, first } = ui();
      const [{ address, directory }, key] = await Promise.all([releaseServer(cleanup), releaseKey(cleanup)]);
      mkdirSync(directory);
      const name = basename(writePeerPackage(directory, { version, processor: process.arch }).path);
      const packages = [{ architecture: ownArchitecture(), name }];
      await writeSignedDescription(directory, { version, key, packages, changelog });
      const { page, complaints } = await openAsAdmin(cleanup, browser, first, { path: "/updates" });
      const panel = page.getByRole("region", { name: "New releases" });
      const dialog = page.getByRole("dialog");
      const confirm = async (action: string) => {
        await dialog.getByLabel("Your password", { exact: true }).fill(first.access.password);
        await dialog.getByRole("button", { name: action, exact: true }).click();
        await dialog.waitFor({ state: "detached" });
      };

      await panel.getByRole("button", { name: "Turn on…" }).click();
      await dialog.getByLabel("Release address").fill(address);
      await dialog.getByLabel("Public key").fill(key.publicKey);
      await expectFits(page, "updates-enable");
      await confirm("Turn on");
      await panel.getByText(MARKUP).waitFor();
      await page.getByRole("table", { name: "Software" }).getByText(`${version} is available`).waitFor();
      await expectFits(page, "updates-available");
      await expectAccessible(page, "a new release");

      await goToPage(page, "Overview");
      await page.getByRole("link", { name: `${version} is available` }).click();
      await panel.getByRole("button", { name: `Upgrade to ${version}…` }).click();
      await dialog.getByText("All 5 steps").waitFor();
      await expectFits(page, "updates-plan");
      await confirm("Upgrade");
      const upgrade = page.getByRole("region", { name: `Upgrade Pi-Controller to ${version}` });
      await upgrade.getByRole("status").getByText("Done").waitFor();

      await panel.getByRole("button", { name: "Turn off" }).click();
      await dialog.getByRole("button", { name: "Turn off" }).click();
      await panel.getByText("Checks for new releases are off").waitFor();
      expect(complaints).toEqual([]);
    });
  });
}
