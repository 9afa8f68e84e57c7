// Features: backups
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupList, RestoreStatus } from "@pi-controller/backups/contract";
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { bearer, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { logIn, nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, onPhone, openAsAdmin, openPage } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("backups in the web UI", () => {
  const ofAll = new Cleanup();
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchBrowser(ofAll);
  });
  afterAll(() => ofAll.run());

  it("add a target only after it passes its test", async () => {
    const [peer] = await startMesh(cleanup, 1);
    const kit = await fetch(`${peer.url}/api/v2/backup-kit`, {
      method: "POST",
      headers: { ...bearer(peer.access), "content-type": "application/json" },
      body: JSON.stringify({ password: peer.access.password }),
    });
    await peer.send("POST", "/api/v2/backup-kit/confirm", {
      kitKey: await kit.text(),
      password: peer.access.password,
    });
    const { page } = await openAsAdmin(cleanup, browser, peer, { path: "/backups" });
    await page.getByRole("button", { name: "Add a backup target" }).click();
    const dialog = page.getByRole("dialog", { name: "Add a backup target" });
    await dialog.getByLabel("Kind").selectOption("ssh");
    await dialog.getByLabel("Log in with").selectOption("key");
    await dialog.getByRole("textbox", { name: "Key passphrase" }).waitFor();
    await expectFits(page, "backups-target");
    await expectAccessible(page, "adding a backup target");

    await dialog.getByLabel("Kind").selectOption("folder");
    const folder = join(cleanup.temporaryDirectory(), "my backups ");
    await dialog.getByRole("textbox", { name: "Folder" }).fill(folder);
    await dialog.getByRole("button", { name: "Add", exact: true }).click();
    await dialog.waitFor({ state: "hidden" });
    expect(existsSync(folder)).toBe(true);

    // The same page, with a long error and a backup of a cluster.
    const list = (await peer.request("/api/v2/backups")).body as BackupList;
    const targets = list.targets.map((target) => ({ ...target, problem: "The server refused. ".repeat(24) }));
    const at = new Date().toISOString();
    const clusters = list.targets.map(({ id, node, nodeName }) => ({
      ...{ id, backup: id, cluster: "lab", node, nodeName, madeAt: at, objects: 1, isOfPresentKit: true },
      file: { sha256: "0".repeat(64), bytes: 1 },
      trial: { state: "passed", at, problem: null },
      holders: [],
    }));
    await page.route("**/api/v2/backups", (route) => route.fulfill({ json: { ...list, clusters, targets } }));
    await page.reload();
    await page.getByRole("rowheader", { name: "lab simulated" }).waitFor();
    await expectFits(page, "backups-failing-target");
    expect(await page.evaluate('document.querySelector(".target-node").getClientRects().length')).toBe(1);
    const download = await page
      .getByRole("region", { name: "Clusters" })
      .getByRole("button", { name: "Download" })
      .boundingBox();
    const restore = await page.getByRole("button", { name: "Restore cluster" }).boundingBox();
    expect((restore?.x ?? 0) - (download?.x ?? 0) - (download?.width ?? 0)).toBeGreaterThan(4);
  });

  it("offer to continue a restore that has steps left", async () => {
    const [peer] = await startMesh(cleanup, 1);
    const { page } = await openAsAdmin(cleanup, browser, peer, { viewport: onPhone });
    const list = (await peer.request("/api/v2/backups")).body as BackupList;
    const step = { id: "jobs/sync", title: "Restore job sync", operation: null };
    const json: RestoreStatus = {
      state: "incomplete",
      remaining: [{ ...step, state: "failed", problem: "Its secrets were not saved" }],
      remarks: [],
      needsKit: true,
    };
    await page.route("**/api/v2/backups", (route) =>
      route.fulfill({ json: { ...list, hasRestoreStatus: true } }),
    );
    await page.route("**/api/v2/restore", (route) => route.fulfill({ json }));
    await page.goto(`${peer.url}/backups`);
    await page.getByText("Its secrets were not saved").waitFor();
    await expectFits(page, "backups-unfinished-restore");
    await page.getByRole("button", { name: "Continue" }).click();
    const dialog = page.getByRole("dialog", { name: "Continue the restore" });
    await dialog.getByLabel("Emergency kit key").fill("AGE-SECRET-KEY-1");
    await dialog.getByLabel("Your password", { exact: true }).fill(peer.access.password);
    await expectAccessible(page, "continuing a restore");
    await dialog.getByRole("button", { name: "Continue" }).click();
    // The real peer has accepted the password, and has no such restore.
    await dialog.getByText("No restore of the mesh is in progress").waitFor();
  });

  it("can be set up with an emergency kit, verified, and restored on a new node", async () => {
    const [first] = await startMesh(cleanup, 1);
    const { page, complaints } = await openAsAdmin(cleanup, browser, first, { path: "/backups" });
    await page.getByText("an admin’s password opens the backups").waitFor();
    await page.getByText("Up to three nodes keep a copy").waitFor();
    await expectFits(page, "backups-none");
    await expectAccessible(page, "no backups");

    await page.getByRole("button", { name: "Create emergency kit" }).click();
    await page.getByRole("textbox", { name: "Your password" }).fill(first.access.password);
    await page.getByRole("button", { name: "Create kit" }).click();
    const dialog = page.getByRole("dialog", { name: "Your emergency kit" });
    await dialog.getByRole("img", { name: "The key, as a QR code" }).waitFor();
    await expectFits(page, "backups-kit");
    await expectAccessible(page, "the emergency kit");
    const kit = await dialog.locator("pre").innerText();
    await page.emulateMedia({ media: "print" });
    // Nothing else is printed.
    expect(await page.getByRole("heading", { name: "Backups" }).count()).toBe(0);
    expect(await dialog.getByRole("button", { name: "Print" }).count()).toBe(0);
    // Located by element, because the surrounding dialog is hidden and so has no role.
    expect(await page.locator("dialog pre").isVisible()).toBe(true);
    await expectFits(page, "backups-kit-on-paper");
    const [text, code] = await Promise.all(
      [".kit pre", ".kit .qr"].map((part) => page.locator(part).boundingBox()),
    );
    expect(code?.y).toBeGreaterThanOrEqual((text?.y ?? NaN) + (text?.height ?? NaN));
    await page.emulateMedia({ media: null });
    await dialog.getByRole("button", { name: "I have it on paper" }).click();
    await dialog.getByLabel("Last 8 characters").fill(kit);
    await dialog.getByRole("button", { name: "Confirm kit" }).click();

    const { password } = first.access;
    await first.send("PUT", "/api/v2/debian-updates/window", { days: ["sun"], at: "03:00", password });
    await first.send("PUT", "/api/v2/flags/holiday", { value: true });
    await page.getByRole("button", { name: "Back up now" }).click();
    await page.getByRole("cell", { name: /^passed/ }).waitFor();
    await expectFits(page, "backups");
    await expectAccessible(page, "backups");
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download" }).first().click(),
    ]);
    const file = join(cleanup.temporaryDirectory(), download.suggestedFilename());
    await download.saveAs(file);
    expect(readFileSync(file, "utf8")).toContain("BEGIN AGE ENCRYPTED FILE");

    await page.getByRole("button", { name: "Partial restore" }).click();
    const part = page.getByRole("dialog", { name: "Partial restore" });
    await part.getByLabel("What to restore").selectOption({ label: "Node names and labels" });
    await part.getByLabel("Emergency kit key").fill(/AGE-SECRET-KEY-1\w+/.exec(kit)?.[0] ?? "");
    await first.send("PATCH", `/api/v2/nodes/${await nodeOf(first)}`, { labels: { shelf: "upper" } });
    await part.getByRole("button", { name: "Show what would change" }).click();
    await part.getByText("labels: from shelf=upper to none").waitFor();
    await expectFits(page, "backups-part");
    await expectAccessible(page, "a part of a backup");
    await part.getByRole("button", { name: "Restore", exact: true }).click();
    await part.getByText("done. labels: from shelf=upper to none").waitFor();
    await first.request("/api/v2/debian-updates/window", { method: "DELETE" });
    await part.getByLabel("What to restore").selectOption("debian-updates");
    await part.getByRole("button", { name: "Show what would change" }).click();
    await part.getByLabel("Your password", { exact: true }).fill(password);
    await part.getByRole("button", { name: "Restore", exact: true }).click();
    await part.getByText("done. Window for Debian's updates: Sun at 03:00").waitFor();
    await part.getByRole("button", { name: "Close" }).last().click();

    await page.getByRole("button", { name: "Upload a cluster backup" }).click();
    const upload = page.getByRole("dialog", { name: "Upload a cluster backup" });
    await expectFits(page, "backups-upload");
    await expectAccessible(page, "uploading a backup of a cluster");
    await upload.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: "Upload a cluster backup" }).click();
    // The mesh's backup, without its armour. No node can read its contents.
    const sealed = Buffer.from(readFileSync(file, "utf8").replaceAll(/-----.*-----|\s/g, ""), "base64");
    const name = "pi-controller-01JBAAAAAAAAAAAAAAAAAAAAAA-lab.age";
    await upload
      .getByLabel("File")
      .setInputFiles({ name, mimeType: "application/octet-stream", buffer: sealed });
    await upload.getByRole("button", { name: "Upload" }).click();
    const [ofCluster] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("region", { name: "Clusters" }).getByRole("button", { name: "Download" }).click(),
    ]);
    expect(ofCluster.suggestedFilename()).toMatch(/^pi-controller-\w{26}-lab\.age$/);
    expect(readFileSync(await ofCluster.path()).equals(sealed)).toBe(true);

    await page.getByRole("button", { name: "Delete" }).first().click();
    const deletion = page.getByRole("dialog", { name: "Delete this backup?" });
    await expectAccessible(page, "deleting a backup");
    await deletion.getByRole("button", { name: "Delete" }).click();
    await deletion.waitFor({ state: "hidden" });
    expect(complaints).toEqual([]);
    await first.kill("SIGKILL");

    await restoreOnPhone(browser, { file, password, key: /AGE-SECRET-KEY-1\w+/.exec(kit)?.[0] ?? "" });
  });
});

/** Restores the backup with one form, and follows the restore to its result without reloading the page. */
async function restoreOnPhone(
  browser: Browser,
  { file, key, password }: Readonly<Record<"file" | "key" | "password", string>>,
): Promise<void> {
  const dataDirectory = join(cleanup.temporaryDirectory(), "fresh");
  const fresh = cleanup.peer(await PeerProcess.start({ name: "fresh", dataDirectory, flags: ["--no-mdns"] }));
  const { page } = await openPage(cleanup, browser, fresh.url, onPhone);
  await page.getByText("Restore from a backup", { exact: true }).click();
  const form = page.getByRole("region", { name: "Or restore a mesh from a backup" });
  await form.getByRole("textbox", { name: "Set-up code" }).fill(await setupCodeIn(dataDirectory));
  await form.getByLabel("Backup", { exact: true }).setInputFiles(file);
  await form.getByLabel("Emergency kit key").fill("AGE-SECRET-KEY-1TYPING");
  await form.getByRole("textbox", { name: "Password", exact: true }).fill(password);
  await form.getByRole("button", { name: "Open backup" }).click();
  await form.getByText("must start with AGE-SECRET-KEY-1").waitFor();
  await form.getByLabel("Emergency kit key").fill(key);
  await form.getByRole("button", { name: "Open backup" }).click();
  // Even a backup's only node is not replaced without confirmation.
  expect(await form.getByRole("button", { name: "Restore mesh" }).isDisabled()).toBe(true);
  await form.getByRole("radio", { name: /^pi-a/ }).check();
  await form.getByRole("checkbox", { name: /card was stolen/ }).check();
  await expectFits(page, "setup-restore");
  await expectAccessible(page, "the form that restores");
  await form.getByRole("button", { name: "Restore mesh" }).click();

  const result = page.getByRole("region", { name: "Restore", exact: true });
  await result.getByText("The mesh is restored.").waitFor();
  await result.getByText("Remove the old root certificate").waitFor();
  await expectFits(page, "backups-restored");
  await expectAccessible(page, "the result of a restore");
  await result.getByRole("button", { name: "Dismiss" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Dismiss" }).click();
  await result.waitFor({ state: "hidden" });
  const headers = await logIn(fresh, { userName: "admin", password });
  expect((await fresh.request("/api/v2/nodes", { headers })).body).toMatchObject({
    items: [{ name: "pi-a" }],
  });
  expect((await fresh.request("/api/v2/flags/holiday", { headers })).body).toMatchObject({ value: true });
}
