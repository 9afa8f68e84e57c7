// Features: backups, devices, pins, rules
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createDevice, getDevice, setDevice } from "@pi-controller/devices/contract";
import { createRule, getRule } from "@pi-controller/rules/contract";
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("a node that starts from an old copy of its card", () => {
  it("is shown on another node's page, where an admin restores its newer devices", async () => {
    const [house, garden] = await startMesh(cleanup, 2);
    const [client, node] = [clientOf(house), await nodeOf(garden)];
    const image = join(cleanup.temporaryDirectory(), "image");
    const startGarden = async () => cleanup.peer(await garden.again(["--join", house.meshAddress]));
    const stateOf = async (name: string) => (await client.call(getDevice, { name })).state;
    await client.call(createDevice, { name: "pump", node, kind: "switch", gpio: 20, afterRestart: "last" });
    await client.call(setDevice, { name: "pump", value: "on" });
    await garden.kill("SIGTERM");
    cpSync(garden.dataDirectory, image, { recursive: true });

    const later = await startGarden();
    await expect.poll(() => stateOf("pump")).toMatchObject({ values: { on: 1 } });
    await client.call(setDevice, { name: "pump", value: "off" });
    await client.call(createDevice, { name: "lamp", node, kind: "switch", gpio: 23 });
    await client.call(createRule, {
      name: "evening",
      when: { type: "time", at: "19:00", timeZone: "UTC" },
      actions: [{ type: "set", device: "lamp", value: "on" }],
    });
    await expect.poll(() => client.call(getRule, { name: "evening" })).toMatchObject({ status: "active" });
    await later.kill("SIGTERM");
    rmSync(garden.dataDirectory, { recursive: true });
    cpSync(image, garden.dataDirectory, { recursive: true });
    await startGarden();
    await expect
      .poll(() => stateOf("pump"))
      .toMatchObject({ values: { on: 0 }, reason: { text: "its node started from a copy of its card" } });
    const events = async () => (await house.request("/api/v2/events?type=storage.card.outdated")).body;
    await expect.poll(events).toMatchObject({ items: [{ node }] });

    const browser = await launchBrowser(cleanup, undefined, { startsAtHome: true });
    const { page, complaints } = await openLoggedIn(cleanup, browser, house.url, house.access);
    const banner = page.getByRole("status", { name: "Old card" });
    await banner.getByText(`${garden.name} started from an old copy of its card`).waitFor();
    await banner.getByRole("button", { name: "Restore" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByRole("checkbox", { name: "lamp" }).waitFor();
    await expectFits(page, "the restore list");
    await dialog.getByRole("button", { name: "Restore" }).click();
    await dialog.getByText("lamp: restored").waitFor();
    expect(await stateOf("lamp")).toMatchObject({ status: "ok" });
    // The mesh has the rule, so it needs no restoring.
    await expect.poll(() => client.call(getRule, { name: "evening" })).toMatchObject({ status: "active" });

    await page.keyboard.press("Escape");
    await banner.getByRole("button", { name: "Dismiss" }).click();
    await dialog.getByRole("button", { name: "Dismiss" }).click();
    await banner.waitFor({ state: "detached" });
    expect(complaints).toEqual([]);
  });
});
