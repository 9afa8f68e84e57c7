import { readdirSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ifThere } from "@pi-controller/runtime";
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectFits, launchBrowser, openAddNode, openLoggedIn } from "../support/browser.ts";
import { startOn } from "../support/hosts.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Ethernet } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";
import { encodingsOf } from "../support/secrets.ts";
import { SSH_PASSWORD as PASSWORD, startSshServer } from "../support/ssh-server.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.sshServer))(
  "the page of a machine that was registered by hand",
  () => {
    it("has the host key compared, takes a login, and says what keeps the peer from being installed", async () => {
      const [peer] = await enrolMesh(cleanup, 1, { meshName: "install-ui" });
      if (peer === undefined) throw new Error("A peer was started");
      // The user may not use sudo, so nothing is installed.
      const startMachine = () => startSshServer(cleanup, { accounts: { mona: {} } });
      const [machine, other] = [await startMachine(), await startMachine()];
      const browser = await launchBrowser(cleanup);
      const { page, complaints } = await openLoggedIn(cleanup, browser, peer.url, peer.access);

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
      await expect.poll(() => key.innerText(), { timeout: 30_000 }).toBe(firstKey);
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
  },
);

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.namespaces))(
  "a Raspberry Pi that says nothing of itself",
  () => {
    it("is found in a network that somebody names, and can be installed from there", async () => {
      const lan = new Ethernet();
      cleanup.add(() => lan.remove());
      const [desk, silent] = [lan.addHost("desk"), lan.addHost("silent")];
      silent.changeCard("dc:a6:32:01:02:03");
      const peer = await startOn(cleanup, desk, "desk");
      const access = await peer.claim("find-ui");
      const browser = await launchBrowser(cleanup, desk);
      const { page, complaints } = await openLoggedIn(cleanup, browser, peer.url, access);

      const dialog = await openAddNode(page, "Over SSH");
      await dialog.getByText("found yet").waitFor();
      const network = dialog.getByRole("textbox", { name: "Network" });
      expect(await network.inputValue()).toBe("10.99.0.0/24");
      await network.fill("192.168.1.0/24");
      await dialog.getByRole("button", { name: "Search" }).click();
      await dialog.getByText("must be within a private network that this node is in").first().waitFor();
      await network.fill("10.99.0.0/24");
      await dialog.getByRole("button", { name: "Search" }).click();
      await dialog.getByRole("row", { name: `${silent.address} dc:a6:32:01:02:03` }).waitFor();
      await expectFits(page, "find-machines");
      await dialog.getByRole("button", { name: `Install on ${silent.address}` }).click();
      await page.getByRole("dialog", { name: /^Install Pi-Controller on / }).waitFor();
      // The range of others; and no SSH there.
      expect(complaints.filter((text) => !/status of (?:400|503)/.test(text))).toEqual([]);
    });
  },
);
