// Features: apps
// A Compose app from paste to deletion, in Chromium, on one machine with real Docker.
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, goToPage, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { importBusybox } from "../support/machines/docker.ts";
import { startDockerMesh } from "../support/machines/docker-mesh.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import type { MachineMesh } from "../support/machines/machine-mesh.ts";
import { Cleanup } from "../support/peer-process.ts";

const MARKUP = "<script>alert(1)</script>";
/** The browser logs every response with an error status. */
const REFUSED = /status of \d{3}/;

const composeFile = (port: number): string => `services:
  web:
    image: box:1
    command: sh -c 'cat /banner.txt; echo; echo hello > /data/index.html; exec httpd -f -h /data'
    env_file: .env
    ports: ["${port}:80"]
    volumes: ["./data:/data", "./banner.txt:/banner.txt:ro"]
    restart: unless-stopped
    stop_signal: SIGKILL
`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

// The tests build on each other.
describe.skipIf(skipWithout(capabilities.machines) || skipWithout(capabilities.browser))(
  "the pages of a Compose app",
  () => {
    let mesh: MachineMesh;
    let page: Page;
    let complaints: readonly string[];

    beforeAll(async () => {
      mesh = await startDockerMesh(cleanup, ["pi-a"]);
      const [machine] = mesh.machines;
      await importBusybox(machine, "box:1");
      const browser = await launchBrowser(cleanup, mesh.lan.addHost("laptop"));
      const url = `https://${machine.host.address}:${PORT}/apps`;
      ({ page, complaints } = await openLoggedIn(cleanup, browser, url, mesh.access));
    });

    const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
    const link = (name: string) => page.getByRole("link", { name, exact: true });
    const field = (name: string) => page.getByRole("textbox", { name, exact: true });
    const region = (name: string) => page.getByRole("region", { name, exact: true });
    async function check(step: string): Promise<void> {
      await expectFits(page, step);
      await expectAccessible(page, step);
    }

    it("says which nodes can run apps", async () => {
      await page.getByRole("row", { name: /^pi-a Ready for apps/ }).waitFor();
      await check("no-apps");
    });

    it("asks for the files that a pasted Compose file refers to", async () => {
      await link("New app").click();
      await field("Name").fill("wiki");
      await field("Compose file").fill(composeFile(PORT));
      await field("Variables (.env)").fill("TOKEN=correct-horse");
      await check("new-app");
      await press("Add banner.txt");
      await field("Content").fill(MARKUP);
      await press("Save file");
      await page.getByRole("list", { name: "Missing files" }).waitFor({ state: "detached" });
    });

    it("refuses a taken port, and keeps what was typed", async () => {
      await press("Show plan");
      await region("Plan").getByRole("alert").getByText(String(PORT)).waitFor();
      await check("app-refused");
      await link("All apps").click();
      await link("New app").click();
      expect(await field("Compose file").inputValue()).toBe(composeFile(PORT));
    });

    it("deploys the corrected file, and links to the app", async () => {
      await field("Compose file").fill(composeFile(8090));
      await press("Show plan");
      await field("Your password").fill(mesh.access.password);
      await check("app-plan");
      await press("Deploy");
      await region("wiki is deployed").getByRole("link", { name: "https://wiki.local" }).waitFor();
      await check("app-deployed");
      await goToPage(page, "Overview");
      await region("Apps").getByRole("link", { name: "https://wiki.local" }).waitFor();
      await check("overview-with-app");
    });

    it("shows markup in the log as text", async () => {
      await link("wiki").click();
      await page.getByRole("log").getByText(`web | ${MARKUP}`).waitFor();
      await check("app");
    });

    it("edits the app without its secrets being typed again", async () => {
      await link("Edit").click();
      expect(await field("Variables (.env)").inputValue()).toBe("");
      await field("Compose file").fill(composeFile(8091));
      await page.getByText("More settings").click();
      await check("edit-app");
      await press("Show plan");
      await press("Deploy");
      await region("wiki is deployed").waitFor();
      await link("Manage wiki").click();
      await page.getByRole("row", { name: /^web .*running.*8091 → 80/ }).waitFor();
    });

    it("opens a shell in a container", async () => {
      await press("Open shell");
      await field("Your password").fill(mesh.access.password);
      await press("Open");
      const screen = region("Shell").locator(".xterm-rows");
      await screen.filter({ hasText: "#" }).waitFor();
      await page.keyboard.type('echo "$TOKEN" $((6 * 7))\n');
      await screen.filter({ hasText: "correct-horse 42" }).waitFor();
      await press("Close shell");
    });

    it("backs the app up", async () => {
      await press("Back up now");
      await press("Back up");
      await page.getByRole("button", { name: /^Restore the backup from/ }).waitFor();
    });

    it("stops the app", async () => {
      await press("Stop");
      await press("Stop app");
      await page.getByRole("button", { name: "Start", exact: true }).waitFor();
      await expect.poll(() => mesh.machines[0].run(["docker", "ps", "--quiet"])).toBe("");
    });

    it("deletes the app, and lists its data on its node's page", async () => {
      await press("Delete");
      await press("Delete app");
      await page.getByRole("heading", { name: "There is no app named wiki" }).waitFor();
      await goToPage(page, "Overview");
      await region("Nodes").getByRole("link", { name: "pi-a" }).click();
      await press("Show Docker and kept data");
      await page.getByRole("row", { name: /^wiki left by deleting the app/ }).waitFor();
      await check("kept-data");
    });

    it("finds the deleted app's backups, and deletes them", async () => {
      await goToPage(page, "Apps");
      await press("Find a deleted app’s backups");
      await field("Name of the app").fill("wiki");
      await press("Find");
      await page.getByText("Its last backup was made").waitFor();
      await check("deleted-app");
      await press("Delete its backups");
      await field("Type wiki to confirm").fill("wiki");
      await press("Delete backups");
      await page.getByText("Its last backup was made").waitFor({ state: "detached" });
    });

    it("causes no errors in the browser", () => {
      expect(complaints.filter((text) => !REFUSED.test(text))).toEqual([]);
    });
  },
);
