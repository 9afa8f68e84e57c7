// Features: nodes, topology, machine, logs
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, goToPage, launchBrowser, openAsAdmin, nodeRow as row } from "../support/browser.ts";
import { type Peers, startMesh } from "../support/meshes.ts";
import { allSee, Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("the web UI of three nodes", () => {
  let browser: Browser;
  let peers: Peers<3>;
  beforeAll(async () => {
    browser = await launchBrowser(cleanup);
    peers = await startMesh(cleanup, 3);
  });

  it("offers another node while its own peer is down, and recovers when it returns", async () => {
    const [first, second] = peers;
    const port = new URL(second.url).port;
    const { page, complaints } = await openAsAdmin(cleanup, browser, second, { path: "/nodes" });
    await row(page, "pi-a").getByText("alive").waitFor();
    await second.kill("SIGKILL");
    const banner = page.getByRole("region", { name: "Connection" });
    await banner.getByText("pi-b is not responding").waitFor();
    expect(await banner.getByRole("link", { name: "pi-a" }).getAttribute("href")).toContain(first.url);
    await row(page, "pi-a").getByText("was alive").waitFor();

    peers[1] = cleanup.peer(await second.again(["--port", port]));
    await banner.waitFor({ state: "detached" });
    await row(page, "pi-a").getByText("alive", { exact: true }).waitFor();
    await page.close();
    expect(complaints).toEqual([]);
  });

  it("shows nodes as they join, fail and return, and renames one", async () => {
    const [first, , victim] = peers;
    const { page, complaints } = await openAsAdmin(cleanup, browser, first, { path: "/nodes" });
    for (const { name } of peers) await row(page, name).getByText("alive").waitFor();
    await row(page, "pi-b").getByText(/\d °C/).waitFor();

    await victim.kill("SIGKILL");
    await row(page, "pi-c").getByText("down", { exact: true }).waitFor();
    await exploreTopology(page);
    await row(page, "pi-c").getByText("unknown").first().waitFor();
    cleanup.peer(await victim.again());
    await row(page, "pi-c").getByText("alive").waitFor();

    await page.getByRole("link", { name: "pi-b", exact: true }).click();
    await page.getByRole("heading", { level: 1, name: "pi-b" }).waitFor();
    await page.getByRole("region", { name: "Metrics" }).getByRole("img").first().waitFor();
    await page.getByRole("button", { name: "Edit" }).click();
    await page.getByRole("textbox", { name: "Name", exact: true }).fill("kitchen");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("heading", { level: 1, name: "kitchen" }).waitFor();
    await allSee([first], ["kitchen"], "alive");

    const machine = page.getByRole("region", { name: "Machine" });
    await machine.getByRole("button", { name: "Restart" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Your password", { exact: true }).fill(first.access.password);
    await dialog.getByRole("button", { name: "Restart" }).click();
    await machine.getByText("Restarting…", { exact: true }).waitFor();

    await page.getByRole("button", { name: "Show log" }).click();
    const log = page.getByRole("region", { name: "Log" });
    await log.getByText("peer Serving http").waitFor();
    await log.getByRole("combobox", { name: "Show" }).selectOption("errors");
    await log.getByText("peer Serving http").waitFor({ state: "detached" });
    await log.getByRole("combobox", { name: "Show" }).selectOption("everything");
    await log.getByRole("searchbox").fill("serving");
    await log.getByText("peer Serving http").waitFor();
    await log.getByRole("button", { name: "Pause" }).click();
    await log.getByRole("button", { name: "Resume" }).waitFor();
    await expectFits(page, "log");
    await log.getByRole("combobox", { name: "Source" }).selectOption("K3s");
    await log.getByRole("button", { name: "Resume" }).click();
    await log.getByText("K3s is not installed").waitFor();

    await goToPage(page, "Events");
    await page.getByRole("list", { name: "Events, newest first" }).getByText("kitchen").first().waitFor();
    // The browser itself logs the failed request for the missing K3s log.
    expect(complaints.filter((text) => !text.includes("412"))).toEqual([]);
  });
});

/** Uses the graph of a mesh in which pi-a and pi-b are alive and pi-c is down, and returns to the list of nodes. */
async function exploreTopology(page: Page): Promise<void> {
  await goToPage(page, "Mesh settings");
  const topology = page.getByRole("region", { name: "Topology" });
  const graph = topology.getByRole("listbox");
  await graph.getByRole("option", { name: "pi-c is down" }).waitFor();
  await graph.getByRole("option", { name: "pi-b: 1 link up" }).waitFor();
  await graph.press("ArrowRight");
  await topology.getByRole("list", { name: "Links of pi-a" }).getByText(/\d ms/).waitFor();
  await topology.getByRole("button", { name: "Probe" }).click();
  await topology.getByRole("status").getByText("pi-a reaches pi-b").waitFor();
  await topology.getByRole("button", { name: "Test bandwidth" }).click();
  await topology.getByRole("status").getByText("pi-b to pi-a").waitFor();
  await expectAccessible(page, "topology");
  await expectFits(page, "topology");
  await topology.getByRole("button", { name: "Table" }).click();
  await topology.getByRole("row", { name: /pi-a pi-c node down/ }).waitFor();
  await goToPage(page, "Nodes");
}
