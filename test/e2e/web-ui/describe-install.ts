import { readdirSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ifThere } from "@pi-controller/runtime";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../../capabilities.ts";
import { expectFits, openAddNode, openAsAdmin } from "../../support/browser.ts";
import { Cleanup } from "../../support/peer-process.ts";
import { encodingsOf } from "../../support/secrets.ts";
import { SSH_PASSWORD as PASSWORD, startSshServer } from "../../support/ssh-server.ts";
import type { OneNodeUi } from "./shared.ts";

export function describeInstallDialog(ui: () => OneNodeUi): void {
  describe.skipIf(skipWithout(capabilities.sshServer))("the SSH install dialog", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("asks to compare the host key, and reports why the installation failed", async () => {
      const { browser, peer } = ui();
      // The user may not use sudo, so nothing is installed.
      const startMachine = () => startSshServer(cleanup, { accounts: { mona: {} } });
      const [machine, other] = [await startMachine(), await startMachine()];
      const { page, complaints } = await openAsAdmin(cleanup, browser, peer);

      await openAddNode(page, "By address");
      await page.getByRole("textbox", { name: "Address", exact: true }).fill("127.0.0.1:9");
      await page.getByRole("textbox", { name: "Name" }).fill("shed");
      await page.getByRole("button", { name: "Register", exact: true }).click();
      await page.getByRole("button", { name: "Install", exact: true }).click();

      const dialog = page.getByRole("dialog");
      const port = dialog.getByRole("textbox", { name: "SSH port" });
      await port.fill(String(machine.port));
      const key = dialog.getByText(/^SHA256:/);
      await key.waitFor();
      await dialog.getByRole("textbox", { name: "SSH user" }).fill("mona");
      await dialog.getByLabel("Password for mona", { exact: true }).fill(PASSWORD);
      await dialog.getByLabel("Your password", { exact: true }).fill(peer.access.password);
      const install = dialog.getByRole("button", { name: "Install", exact: true });
      expect(await install.isDisabled()).toBe(true);
      const isCompared = dialog.getByRole("checkbox");
      await isCompared.check();
      expect(await install.isEnabled()).toBe(true);

      // Another key was not compared. It is held back, so that the moment without a key cannot be missed.
      const firstKey = await key.innerText();
      const answer = Promise.withResolvers<void>();
      await page.route("**/provision", async (route) => {
        await answer.promise;
        await route.continue();
      });
      await port.fill(String(other.port));
      await isCompared.waitFor({ state: "detached" });
      expect(await install.isDisabled()).toBe(true);
      answer.resolve();
      await key.waitFor();
      expect(await isCompared.isChecked()).toBe(false);
      expect(await install.isDisabled()).toBe(true);
      await port.fill(String(machine.port));
      await expect.poll(() => key.innerText()).toBe(firstKey);
      await isCompared.check();
      await expectFits(page, "install-dialog");

      await dialog.getByLabel("Log in with").selectOption("key");
      await dialog
        .getByRole("textbox", { name: "Private key" })
        .fill("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 mona");
      await install.click();
      await dialog
        .getByText(/this is a public key/i)
        .first()
        .waitFor();
      await expectFits(page, "install-key");
      await dialog.getByLabel("Log in with").selectOption("password");
      await dialog.getByLabel("Your password", { exact: true }).fill(peer.access.password);
      await install.click();

      await page.getByText("mona@127.0.0.1 is not allowed to use sudo").first().waitFor();
      await expectFits(page, "install-failed");
      expect(await page.content()).not.toContain(PASSWORD);
      const paths = readdirSync(peer.dataDirectory, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name));
      // The peer is running, so a file may be gone by now.
      const files = await Promise.all(
        paths.map(async (path) => (await ifThere(readFile(path))) ?? Buffer.of()),
      );
      for (const kept of [Buffer.from(peer.log), ...files]) {
        expect(encodingsOf(PASSWORD).some((form) => kept.includes(form))).toBe(false);
      }
      // Nobody listens at the usual port here, and the public key was refused.
      const unexpected = complaints.filter((text) => !text.includes("status of 503"));
      expect(unexpected).toEqual([expect.stringContaining("status of 400")]);
    });
  });
}
