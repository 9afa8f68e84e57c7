import { readFileSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("a node's page", () => {
  it("turns an interface on, runs the doctor and the jumper test, and saves a report", async () => {
    const browser = await launchBrowser(cleanup);
    const [peer] = await enrolMesh(cleanup, 1, { meshName: "doctor-ui" });
    if (peer === undefined) throw new Error("A peer was started");
    const { page, complaints } = await openLoggedIn(cleanup, browser, peer.url, peer.access);
    await page.goto(`${peer.url}/nodes/${await nodeOf(peer)}`);
    const dialog = page.getByRole("dialog");

    const interfaces = page.getByRole("region", { name: "Interfaces" });
    await interfaces.getByRole("button", { name: "Turn on 1-Wire" }).click();
    await dialog.getByLabel("Your password", { exact: true }).fill(peer.access.password);
    await dialog.getByRole("button", { name: "Turn on" }).click();
    await interfaces.getByText("Restart pi-a to apply the change.").waitFor();

    const doctor = page.getByRole("region", { name: "Doctor" });
    await doctor.getByRole("button", { name: "Run checks" }).click();
    await doctor.getByText("Not yet as in config.txt: 1-Wire.").waitFor();
    await doctor.getByRole("button", { name: "Test pins" }).click();
    await dialog.getByLabel("First pin").fill("GPIO23");
    await dialog.getByLabel("Second pin").fill("GPIO24");
    await dialog.getByRole("button", { name: "Start test" }).click();
    await doctor.getByText("GPIO23 and GPIO24 are not connected.").waitFor();
    await expectFits(page, "doctor");

    const download = page.waitForEvent("download");
    await doctor.getByRole("button", { name: "Download report" }).click();
    expect(readFileSync(await (await download).path(), "utf8")).toMatch(/^FAILED +Jumper/m);
    expect(complaints).toEqual([]);
  }, 240_000);
});
