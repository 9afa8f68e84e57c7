// Features: rules, ui
import { afterEach, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { logIn, nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

const isOn = (on: 0 | 1) => ({ state: { status: "ok", values: { on } } });

it.skipIf(skipWithout(capabilities.browser))(
  "a rule that is disabled while its node is off never runs again",
  async () => {
    const [browser, [house, shed]] = await Promise.all([launchBrowser(cleanup), startMesh(cleanup, 2)]);
    const [node, send] = [await nodeOf(shed), sendWith(house, await logIn(house, house.access))];
    // It goes off with its peer, as in a power cut. The output guard would otherwise keep it on.
    await send("POST", "devices", { node, name: "pump", kind: "switch", gpio: 17, unattendedSeconds: 0 });
    await send("POST", "devices", { node, name: "dry", kind: "switch", virtual: true });
    await send("POST", "devices/dry/state", { value: "on" });
    await send("POST", "rules", {
      name: "water",
      while: { device: "dry", is: "on" },
      keep: [{ device: "pump", value: "on" }],
    });
    await expect.poll(() => send("GET", "devices/pump")).toMatchObject(isOn(1));
    await send("POST", "rules", {
      name: "spare",
      node,
      while: { device: "dry", is: "off" },
      alert: { title: "Wet" },
    });
    await shed.kill("SIGKILL");
    await waitFor("it is down", async () => (await house.stateOf(shed.name)) === "dead");

    const { page } = await openAsAdmin(cleanup, browser, house, { path: "/rules" });
    await page.getByRole("button", { name: "Disable water" }).click();
    const notice = page.getByText("Disabling the rule is pending on pi-b");
    expect(await notice.locator("time").getAttribute("datetime")).toMatch(/^\d{4}-/);
    await page.getByRole("button", { name: "Delete spare" }).click();
    await page
      .getByRole("dialog")
      .getByRole("button", { name: /^Delete/ })
      .click();
    await page.getByText("Deleting the rule is pending on pi-b").waitFor();
    await expectFits(page, "pending-rule");
    await expectAccessible(page, "a pending change of a rule");

    cleanup.peer(await shed.again(["--join", house.meshAddress]));
    await notice.waitFor({ state: "detached" });
    await expect.poll(() => send("GET", "rules/water")).toMatchObject({ status: "disabled" });
    await expect.poll(() => send("GET", "devices/pump")).toMatchObject(isOn(0));
    // Even a brief run would have left the rule as the last to switch the pump.
    expect(await send("GET", "devices/pump")).not.toHaveProperty("state.changedBy.type", "rule");
  },
);
