// Features: clusters
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { K3S_VOLUMES_FOLDER } from "@pi-controller/hosts";
import { simulatedPlace } from "@pi-controller/hosts/simulated";
import type { Page } from "playwright-core";
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());
/** The browser logs every refused request, including those for a deleted cluster. */
const REFUSED = /status of (404|412)/;

async function createTemplate(page: Page): Promise<void> {
  await page.getByRole("button", { name: "New template" }).click();
  // The only server does not restart for this, so the page's requests to Kubernetes keep working.
  const source = "name: mine\nagent:\n  kubelet-arg: max-pods=60\nmanifests: [notes.yaml]\n";
  await page.getByRole("textbox", { name: "Template file" }).fill(source);
  const buffer = Buffer.from("apiVersion: v1\nkind: ConfigMap\nmetadata: { name: notes }\n");
  await page
    .getByLabel("Attach a manifest")
    .setInputFiles({ name: "notes.yaml", mimeType: "text/yaml", buffer });
  await page.getByText("Attached: notes.yaml").waitFor();
  await page.getByRole("button", { name: "Review" }).click();
  await page.getByText("Add the manifest notes: ConfigMap notes").waitFor();
  await expectFits(page, "clusters-template");
  await expectAccessible(page, "a new template");
  await page.getByRole("button", { name: "Save template" }).click();
  await page.getByRole("row", { name: /mine.*No cluster/ }).waitFor();
}

async function chooseCable(page: Page): Promise<void> {
  await page.getByText("The cluster would use Wi-Fi (wlan0)").waitFor();
  await expectFits(page, "clusters-wifi");
  await page.getByRole("combobox", { name: "Network between the nodes" }).selectOption("eth0");
  await page.getByText("The cluster would use Wi-Fi").waitFor({ state: "detached" });
  expect(await page.getByRole("combobox", { name: "Network of pi-b" }).inputValue()).toBe("eth0");
}

async function rollOutTemplate(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Template" }).click();
  await page.getByRole("combobox", { name: "Template" }).selectOption("mine");
  await page.getByText("Add max-pods=60 to agent.kubelet-arg").waitFor();
  await expectFits(page, "clusters-rollout");
  await page.getByRole("button", { name: "Roll out" }).click();
  await page.getByRole("region", { name: "About the cluster" }).getByText("mine").waitFor();
}

describe.skipIf(skipWithout(capabilities.browser))("clusters in the web UI", () => {
  it("are planned, created, used and deleted from any node's page", async () => {
    const mirror = await startK3sMirror(cleanup.temporaryDirectory(), ["v1.37.2+k3s1"]);
    cleanup.add(() => mirror.stop());
    const [first, second] = await startMesh(cleanup, 2, { flags: mirror.flags });
    for (const { dataDirectory } of [first, second]) prepareForStandIn(dataDirectory);
    const browser = await launchBrowser(cleanup);
    const { page, complaints } = await openLoggedIn(cleanup, browser, `${first.url}/clusters`, first.access);
    await page.getByRole("heading", { name: "No clusters yet" }).waitFor();
    await expectFits(page, "clusters-none");
    await expectAccessible(page, "no clusters");

    await createTemplate(page);

    // Obstacles are reported before anything is changed.
    const faults = join(second.dataDirectory, "host-faults");
    writeFileSync(faults, "disk full");
    await page.getByRole("link", { name: "Create cluster" }).click();
    await page.getByRole("button", { name: "Select all 2" }).click();
    await page.getByText("Fix the problems above to continue").waitFor();
    const create = page.getByRole("button", { name: "Create cluster" });
    expect(await create.isDisabled()).toBe(true);
    await expectFits(page, "clusters-problem");
    await expectAccessible(page, "a plan that cannot start");
    writeFileSync(faults, "");
    mkdirSync(join(simulatedPlace(second.dataDirectory).root, "sys/class/net/wlan0/phy80211"), {
      recursive: true,
    });
    await page.getByRole("button", { name: "Check again" }).click();
    await page.getByText("Fix the problems above to continue").waitFor({ state: "detached" });
    await chooseCable(page);
    // Two servers tolerate no failure, so the plan has one, and names it.
    expect(await page.getByRole("combobox", { name: "Role of pi-b" }).inputValue()).toBe("agent");

    // A plan is valid only for its input. After a change, there is none until the peer has answered.
    const answer = Promise.withResolvers<void>();
    await page.route("**/api/v2/clusters", async (route) => {
      await answer.promise;
      await route.continue();
    });
    const name = page.getByRole("textbox", { name: "Name", exact: true });
    await name.fill("garden");
    await page.getByRole("combobox", { name: "Role of pi-b" }).waitFor({ state: "detached" });
    expect(await create.isDisabled()).toBe(true);
    answer.resolve();
    await name.fill("home");
    await page.getByRole("combobox", { name: "Role of pi-b" }).waitFor();
    await page.getByRole("combobox", { name: "Template" }).selectOption("small-pi");
    await page.getByText("The cluster gets the template small-pi.").waitFor();
    await page.getByRole("combobox", { name: "Template" }).selectOption("none");
    await create.click();

    await page.getByText("All 2 nodes are ready").waitFor();
    await page
      .getByRole("region", { name: "Cluster usage" })
      .getByText(/ of \d+ cores/)
      .waitFor();
    await expectFits(page, "clusters-ready");
    await expectAccessible(page, "a cluster");
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download kubeconfig" }).click(),
    ]);
    expect(readFileSync(await download.path(), "utf8")).toMatch(/server: https:\/\/127\./);

    await rollOutTemplate(page);

    const volume = join(
      simulatedPlace(second.dataDirectory).root,
      K3S_VOLUMES_FOLDER,
      "pvc-1_default_photos",
    );
    mkdirSync(volume, { recursive: true });
    writeFileSync(join(volume, "1.jpg"), Buffer.alloc(2_500_000));

    // A user on another node sees the same, and can continue there.
    const other = await openLoggedIn(cleanup, browser, `${second.url}/clusters/home`, first.access);
    await other.page.getByRole("button", { name: "Delete" }).click();
    await other.page.getByRole("row", { name: /default\/photos.*pi-b.*2\.5 MB.*Kept/ }).waitFor();
    await other.page.getByRole("checkbox", { name: "Also delete the files in volumes" }).check();
    await other.page.getByRole("row", { name: /default\/photos.*Deleted/ }).waitFor();
    await expectFits(other.page, "clusters-delete");
    await expectAccessible(other.page, "a plan that deletes a volume");
    await other.page.getByRole("button", { name: "Delete cluster" }).click();
    await other.page.getByRole("heading", { name: "Cluster home was deleted" }).waitFor();
    expect(existsSync(volume)).toBe(false);
    expect([...complaints, ...other.complaints].filter((text) => !REFUSED.test(text))).toEqual([]);
  });

  it("are offered a virtual address once they have three servers", async () => {
    const mirror = await startK3sMirror(cleanup.temporaryDirectory(), ["v1.37.2+k3s1"]);
    cleanup.add(() => mirror.stop());
    const [first] = await startMesh(cleanup, 3, { flags: mirror.flags });
    const browser = await launchBrowser(cleanup);
    const { page } = await openLoggedIn(cleanup, browser, `${first.url}/clusters`, first.access);
    await page.getByRole("link", { name: "Create cluster" }).click();
    await page.getByRole("button", { name: "Select all 3" }).click();
    for (const name of ["pi-a", "pi-b", "pi-c"])
      await page.getByRole("combobox", { name: `Role of ${name}` }).selectOption("server");
    // No network has this address, so nothing is probed.
    await page.getByRole("textbox", { name: "Virtual address" }).fill("0.0.0.1");
    await page
      .getByRole("region", { name: "Plan" })
      .getByText(/virtualAddress|Virtual address/)
      .waitFor();
    await expectFits(page, "clusters-address");
    expect(await page.getByRole("button", { name: "Create cluster" }).isDisabled()).toBe(true);
  });
});
