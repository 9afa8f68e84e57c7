// Features: pins
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { buildClients } from "../../scripts/build-clients.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, goToPage, launchBrowser, openAsAdmin, type TestPage } from "../support/browser.ts";
import { type Laptop, startLaptop } from "../support/laptop.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.streamClients))(
  "the page API",
  () => {
    let peer: PeerProcess;
    let opened: TestPage;
    let laptop: Laptop;
    let token: string;
    beforeAll(async () => {
      await buildClients();
      const browser = await launchBrowser(cleanup);
      [peer] = await startMesh(cleanup, 1);
      laptop = await startLaptop(cleanup);
      opened = await openAsAdmin(cleanup, browser, peer);
      const { page } = opened;
      await goToPage(page, "API");
      await page.getByRole("button", { name: "New API token" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Name", { exact: true }).fill("laptop");
      await dialog.getByLabel("Your password", { exact: true }).fill(peer.access.password);
      await dialog.getByRole("button", { name: "Create token" }).click();
      token = await dialog.getByRole("textbox", { name: "API token" }).inputValue();
      await dialog.getByRole("button", { name: "I have saved it" }).click();
    });

    /** Turns the snippets of a section into commands, by doing what their labels say. */
    async function commandsOf(section: string): Promise<string> {
      const fields = opened.page.getByRole("region", { name: section }).getByRole("textbox");
      await fields.first().waitFor();
      const commands = (await fields.all()).map(async (field) => {
        const [, file, command] =
          /^Save as (\S+), and run: (.+)/.exec((await field.getAttribute("aria-label")) ?? "") ?? [];
        const text = await field.inputValue();
        return file === undefined ? text : `cat > ${file} <<'END'\n${text}\nEND\n${command}`;
      });
      return (await Promise.all(commands)).join("\n");
    }

    it("fits a desktop and a phone, and is accessible", async () => {
      await commandsOf("Set up your terminal");
      await expectFits(opened.page, "api");
      await expectAccessible(opened.page, "api");
      expect(opened.complaints).toEqual([]);
    });

    it.each(["curl", "Python", "TypeScript", "Command line"])(
      "lists the nodes over HTTPS with %s",
      async (section) => {
        const commands = await commandsOf(section);
        expect(commands).toContain(peer.url.replace("http:", "https:"));
        const output = await laptop.run(`${await commandsOf("Set up your terminal")}\n${commands}`, {
          "API token:": token,
          "User name:": peer.access.userName,
          Password: peer.access.password,
        });
        expect(output).toMatch(/pi-a.*alive/);
        expect(laptop.filesWith(token)).toEqual([]);
      },
    );
  },
);
