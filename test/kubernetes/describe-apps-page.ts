import { join } from "node:path";
import type { DeploymentView } from "@pi-controller/deployments/contract";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, goToPage, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import type { TwoClusters } from "../support/machines/two-clusters.ts";
import { Cleanup } from "../support/peer-process.ts";
import { writeTinyImage } from "../support/program-images.ts";

const MARKUP = "<img src=x onerror=alert(1)>";

/** The browser logs every response with an error status. */
const REFUSED = /status of \d{3}/;

/** The Apps page in Chromium. The web app `hello` must be available in both clusters; it is left as it is. */
export function describeAppsPage(clusters: () => TwoClusters): void {
  describe.skipIf(skipWithout(capabilities.browser))("the Apps page", () => {
    const cleanup = new Cleanup();
    let page: Page;
    let complaints: readonly string[];

    beforeAll(async () => {
      const { access, laptop, machine } = clusters();
      const url = `https://${machine("pi-a").host.address}:${PORT}/apps`;
      ({ page, complaints } = await openLoggedIn(cleanup, await launchBrowser(cleanup, laptop), url, access));
    });
    afterAll(() => cleanup.run());

    it("shows a deployment's clusters and pods, and calls its function", () => inspectHello(page));

    it("plans, deploys, updates, undoes and deletes", async () => {
      const { functions } = await clusters().command<DeploymentView>("GET", "deployments/hello");
      const source = sourceOf(functions[0]?.image ?? "");
      await planAndDeploy(page, source);
      await updateAndUndo(page, source);
      await press(page, "Delete");
      await press(page, "Delete deployment");
      await page.getByRole("table", { name: "Deployments" }).waitFor();
    });

    it("uploads and deletes an image", async () => {
      await goToPage(page, "Apps");
      await page.getByRole("link", { name: "Images", exact: true }).click();
      await press(page, "Upload image");
      const archive = join(cleanup.temporaryDirectory(), "tiny.tar");
      await writeTinyImage(archive, "tiny:1", "tiny");
      await page.getByLabel("Archive").setInputFiles(archive);
      await press(page, "Upload");
      const row = page.getByRole("row", { name: /tiny:1/ });
      await row.getByRole("button", { name: "Delete" }).click();
      await press(page, "Delete image");
      await row.waitFor({ state: "detached" });
    });

    it("causes no errors in the browser", () => {
      expect(complaints.filter((text) => !REFUSED.test(text))).toEqual([]);
    });
  });
}

async function inspectHello(page: Page): Promise<void> {
  await page.getByRole("link", { name: "hello", exact: true }).click();
  const units = page.getByRole("table", { name: "State in each cluster" });
  for (const cluster of ["home", "edge"])
    await units.getByRole("row", { name: new RegExp(`^${cluster} available`) }).waitFor();
  await page
    .getByRole("row", { name: /Running pi-d \(edge\)/ })
    .first()
    .waitFor();
  await press(page, "Call");
  await page.getByText(/^Status \d{3},/).waitFor();
  await expectAccessible(page, "deployment");
  await expectFits(page, "deployment");
}

async function planAndDeploy(page: Page, source: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await page.getByRole("link", { name: "All apps" }).click();
  await page.getByRole("navigation", { name: "Apps" }).getByRole("link", { name: "Deployments" }).click();
  await press(page, "Deploy");
  await showPlan(page, `${source}throughput: lots\n`);
  await dialog.getByRole("alert").getByText("throughput").waitFor();

  // The cluster has one node.
  await showPlan(page, `${source}availability: 99.999%\n`);
  await dialog.getByRole("heading", { name: "notes cannot be deployed" }).waitFor();
  expect(await dialog.getByRole("button", { name: "Deploy" }).isDisabled()).toBe(true);
  await press(page, "Back");

  await showPlan(page, source);
  await dialog.getByRole("row", { name: /^edge Function \S+ 1/ }).waitFor();
  await expectFits(page, "plan");
  await dialog.getByRole("button", { name: "Deploy" }).click();
  await page.getByRole("row", { name: /^edge available 1 / }).waitFor();
  // The gateways learn of a new deployment at different times.
  const call = async () => {
    await press(page, "Call");
    return page.getByRole("region", { name: "Response" }).textContent({ timeout: 10_000 });
  };
  await expect.poll(call, { interval: 500 }).toContain(MARKUP);
}

async function updateAndUndo(page: Page, source: string): Promise<void> {
  await press(page, "Update");
  expect(await page.getByRole("textbox", { name: "YAML" }).inputValue()).toContain('name: "notes"');
  await showPlan(page, `${source}env: {COLOR: blue}\n`);
  await page.getByRole("dialog").getByRole("button", { name: "Deploy" }).click();
  await press(page, "Go back to revision 1");
  await press(page, "Go back");
  await page.getByRole("rowheader", { name: "3 (restores 1)" }).waitFor();
}

/** An app that serves markup, which the page must show as text. */
function sourceOf(image: string): string {
  const command = ["sh", "-c", `cd /dev/shm && echo '${MARKUP}' > index.html && exec httpd -f -p 8080`];
  return `name: notes\nimage: ${image}\nport: 8080\nclusters: [edge]\npriority: high\ncommand: ${JSON.stringify(command)}\n`;
}

async function showPlan(page: Page, source: string): Promise<void> {
  await page.getByRole("textbox", { name: "YAML" }).fill(source);
  await press(page, "Show plan");
}

function press(page: Page, name: string): Promise<void> {
  return page.getByRole("button", { name, exact: true }).click();
}
