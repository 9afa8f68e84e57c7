// Features: devices, pins
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { launchBrowser, onPhone, openLoggedIn } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { clientOf, levelOf, reserveInput, simulate } from "../support/pins.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("a user with a phone", () => {
  it("logs in and switches a device on another node, whose pin follows", async () => {
    const [house, garden] = await startMesh(cleanup, 2);
    const node = await nodeOf(garden);
    // An input that is wired to the relay's pin shows its level, whatever the device reports.
    simulate(garden, ["wire GPIO17 GPIO27"]);
    const client = clientOf(garden);
    const probe = await reserveInput(client, node, "GPIO27");
    const pump = { name: "pump", displayName: "Pump", node, kind: "switch", gpio: 17 };
    expect(await garden.send("POST", "/api/v1/devices", pump)).toMatchObject({ status: 201 });

    const browser = await launchBrowser(cleanup);
    const { page, complaints } = await openLoggedIn(cleanup, browser, house.url, house.access, onPhone);
    const toggle = (checked: boolean) => page.getByRole("switch", { name: "Pump", checked });
    await toggle(false).click();
    await expect.poll(() => levelOf(client, probe)).toBe("high");
    await toggle(true).click();
    await expect.poll(() => levelOf(client, probe)).toBe("low");
    await toggle(false).waitFor();
    expect(complaints).toEqual([]);
  });
});
