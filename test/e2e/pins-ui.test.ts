// Features: pins

import { meshMethods } from "@pi-controller/client/procedures";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import {
  expectFits,
  goToPage,
  launchBrowser,
  onPhone,
  openAsAdmin,
  openLoggedIn,
  stopButton,
  type TestPage,
} from "../support/browser.ts";
import { enrolMesh, startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import {
  clientOf,
  codeOf,
  drive,
  levelOf,
  reserveInput,
  reserveOutput,
  simulate,
  tokenOf,
} from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const ofAll = new Cleanup();
const cleanup = new Cleanup();
afterEach(() => cleanup.run());
afterAll(() => ofAll.run());

/** The page renews it after a third of this, so a busy machine may stall for the other two thirds. */
const LEASE_MS = 15_000;

/** The browser logs every refused request. These tests check how the page handles them. */
const REFUSED = /status of (400|409|412|429)/;

describe.skipIf(skipWithout(capabilities.browser))("pins in the web UI", () => {
  let browser: Browser;
  let first: PeerProcess;
  let second: PeerProcess;
  const opened: TestPage[] = [];
  beforeAll(async () => {
    browser = await launchBrowser(ofAll);
    [first, second] = await startMesh(ofAll, 2);
  });
  afterEach(() => {
    const complaints = opened.splice(0).flatMap((page) => page.complaints);
    expect(complaints.filter((text) => !REFUSED.test(text))).toEqual([]);
  });

  const visit = async (peer: PeerProcess, path: string, viewport?: typeof onPhone): Promise<Page> => {
    const visited = await openAsAdmin(cleanup, browser, peer, { path, ...(viewport && { viewport }) });
    opened.push(visited);
    return visited.page;
  };
  const idOf = async (peer: PeerProcess) => (await peer.mesh()).node;
  const headerOf = (node: string) => `/pins?node=${node}`;
  const pin = (page: Page, name: string) => page.getByRole("button", { name: new RegExp(`^${name}\\b`) });
  const emergency = (page: Page) => page.getByRole("region", { name: "Emergency stop" });

  /** Reserves a pin on the page that shows it. */
  const reserve = async (
    page: Page,
    resource: string,
    { choices = {}, texts = {} }: { choices?: Record<string, string>; texts?: Record<string, string> },
  ) => {
    await pin(page, resource).click();
    await page.getByRole("button", { name: `Reserve ${resource}` }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("More options:").click();
    for (const [label, choice] of Object.entries(choices)) {
      await dialog.getByLabel(label, { exact: true }).selectOption(choice);
    }
    for (const [label, text] of Object.entries(texts)) {
      await dialog.getByLabel(label, { exact: true }).fill(text);
    }
    await dialog.getByRole("button", { name: "Reserve", exact: true }).click();
    return dialog;
  };

  it("drives a pin of another node, and shows the wired input's change with its kernel timestamp", async () => {
    simulate(second, ["wire GPIO17 GPIO27"]);
    const page = await visit(first, headerOf(await idOf(second)));
    await page.getByText("live", { exact: true }).waitFor();
    const dialog = await reserve(page, "GPIO27", { choices: { "Use as": "input", Duration: "forever" } });
    await dialog.waitFor({ state: "detached" });
    await pin(page, "GPIO27").filter({ hasText: "low" }).waitFor();

    await reserve(page, "GPIO17", { texts: { "Name (optional)": "Garden Pump", "Lease, in ms": "10" } });
    await dialog.getByText("Must be 1 to 63 lower-case letters").waitFor();
    await dialog.getByText("Must be at least 500").waitFor();
    await expectFits(page, "pins-reserve-wrong");
    await expectAccessible(page, "the form with problems");
    await dialog.getByLabel("Name (optional)", { exact: true }).fill("garden-pump");
    await dialog.getByLabel("Lease, in ms", { exact: true }).fill("300000");
    await dialog.getByRole("button", { name: "Reserve", exact: true }).click();
    await page.getByText("This page renews the lease while it is open.").waitFor();

    await page.getByRole("button", { name: "High", exact: true }).click();
    await pin(page, "GPIO17").filter({ hasText: "high" }).waitFor();
    await pin(page, "GPIO27").filter({ hasText: "high" }).waitFor();
    await page.getByRole("button", { name: "Low", exact: true }).click();
    await pin(page, "GPIO27").filter({ hasText: "low" }).waitFor();
    const changes = page.getByRole("region", { name: "Pin changes" });
    await changes
      .getByRole("listitem")
      .filter({ hasText: /GPIO27\s+low\s+edge\s+\d+\.\d{6} s/ })
      .first()
      .waitFor();
    await expectFits(page, "pins-held");
    await expectAccessible(page, "a pin that is driven");

    // A user on another peer sees the same.
    const other = await visit(second, "/pins/reservations");
    await other
      .getByRole("row")
      .filter({ hasText: "garden-pump" })
      .getByText("low", { exact: true })
      .waitFor();
    await expectFits(other, "pins-reservations");
    await expectAccessible(other, "the reservations");
    await page.getByRole("button", { name: "Release", exact: true }).click();
    await page.getByText("Not reserved.").waitFor();
    await other.getByRole("row").filter({ hasText: "garden-pump" }).waitFor({ state: "detached" });
  });

  it("renews a lease only while the page is open, after which the pin takes its safe state", async () => {
    const client = clientOf(first);
    const node = await idOf(second);
    simulate(second, ["wire GPIO22 GPIO26"]);
    const wired = await reserveInput(client, node, "GPIO26");
    const page = await visit(first, headerOf(node));
    const dialog = await reserve(page, "GPIO22", {
      texts: { "Lease, in ms": String(LEASE_MS) },
      choices: { "When it ends, the pin becomes": "high" },
    });
    await dialog.waitFor({ state: "detached" });
    const granted = async () => (await client.gpio.list({ node, resource: "GPIO22" })).items;
    const held = await waitFor("pi-a lists the reservation", async () => (await granted())[0]);
    // Every page of the application renews it.
    await goToPage(page, "Events");
    for (let renewals = 0; renewals < 2; renewals++) {
      await page.waitForResponse((response) => response.url().endsWith(`${held.id}/renew`) && response.ok());
    }
    expect((await granted()).map(({ id }) => id)).toEqual([held.id]);
    expect(await levelOf(client, wired)).toBe("low");

    await page.close();
    await waitFor("the lease is over", async () => (await granted()).length === 0);
    await expect.poll(() => levelOf(client, wired)).toBe("high");
    await client.gpio.release(wired.id, { token: tokenOf(wired) });
  });

  it("renews a program's lease on request, and reports when it is lost", async () => {
    const client = clientOf(second);
    const node = await idOf(second);
    // The page belongs to the same user, and might just as well have been reloaded.
    const program = await reserveOutput(client, node, "GPIO23", { ttlMs: 60_000, name: "of-a-program" });
    const page = await visit(first, `${headerOf(node)}&resource=GPIO23`);
    await page.getByText("This page does not renew the lease.").waitFor();
    await page.getByRole("button", { name: "Renew while this page is open" }).click();
    await page.getByText("This page renews the lease while it is open.").waitFor();
    await client.gpio.release(program.id, { token: tokenOf(program) });
    await page.getByText("Not reserved.").waitFor();
    await page.getByRole("alert").filter({ hasText: "You lost the reservation of GPIO23" }).waitFor();
    await expectFits(page, "pins-lost");
    await expectAccessible(page, "a lease that was lost");
  });

  it("shows an emergency stop on every page, and allows driving outputs once it is cleared", async () => {
    const client = clientOf(first);
    const node = await idOf(second);
    const pump = await reserveOutput(client, node, "GPIO24", { onExpire: "low", ttlMs: null });
    await drive(client, pump, "high");
    const page = await visit(first, `${headerOf(node)}&resource=GPIO24`);
    const other = await visit(second, "/events");
    await stopButton(page).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Reason (optional)").fill("water on the floor");
    await expectAccessible(page, "the question whether to stop");
    await dialog.getByRole("button", { name: "Stop all outputs" }).click();
    for (const shown of [page, other]) {
      await emergency(shown).getByText("water on the floor").waitFor();
      await shown.getByRole("alert").filter({ hasText: "Emergency stop of all outputs by admin" }).waitFor();
    }
    await expectFits(other, "stopped");
    await expectAccessible(other, "a stop");
    await page.getByText("An emergency stop keeps this pin in its safe state").waitFor();
    expect(await page.getByRole("button", { name: "High", exact: true }).isDisabled()).toBe(true);
    expect(await levelOf(client, pump)).toBe("low");
    expect(await codeOf(drive(client, pump, "high"))).toBe("FAILED_PRECONDITION");

    await emergency(other).getByRole("button", { name: "Clear for all nodes" }).click();
    await other.getByRole("dialog").getByText("GPIO24 on pi-b: admin").waitFor();
    await other.getByLabel("Keep all outputs of pi-b stopped").check();
    await other.getByRole("dialog").getByRole("button", { name: "Clear stop" }).click();
    await other.getByRole("dialog").waitFor({ state: "detached" });
    expect(await codeOf(drive(client, pump, "high"))).toBe("FAILED_PRECONDITION");
    await emergency(other).getByRole("button", { name: "Clear for pi-b" }).click();
    await other.getByRole("dialog").getByRole("button", { name: "Clear stop" }).click();
    for (const shown of [page, other]) await emergency(shown).waitFor({ state: "detached" });
    await page.getByRole("button", { name: "High", exact: true }).and(page.locator(":enabled")).click();
    await pin(page, "GPIO24").filter({ hasText: "high" }).waitFor();
    await page.getByRole("button", { name: "Release", exact: true }).click();
    await page.getByText("Not reserved.").waitFor();
  });

  it("sets a namespace's quota, shows its usage, and explains a rejected reservation", async () => {
    const page = await visit(first, "/pins/limits");
    await page.getByRole("button", { name: "New quota" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Namespace", { exact: true }).fill("garden");
    await dialog.getByLabel("Pins", { exact: true }).fill("1");
    await dialog.getByRole("button", { name: "Save" }).click();
    await dialog.waitFor({ state: "detached" });
    await page.getByRole("row").filter({ hasText: "garden" }).getByText("0 of 1", { exact: true }).waitFor();

    await page.getByRole("link", { name: "Header", exact: true }).click();
    await reserve(page, "GPIO5", { texts: { Namespace: "garden" } });
    await dialog.waitFor({ state: "detached" });
    await reserve(page, "GPIO6", { texts: { Namespace: "garden" } });
    await dialog.getByText("The pins quota of namespace garden is exceeded").waitFor();
    await expectFits(page, "pins-over-quota");
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("link", { name: "Limits", exact: true }).click();
    await page.getByRole("row").filter({ hasText: "garden" }).getByText("1 of 1", { exact: true }).waitFor();
    await expectFits(page, "pins-limits");
    await expectAccessible(page, "the limits");
    await page.getByRole("button", { name: "Remove quota of garden" }).click();
    await dialog.getByRole("button", { name: "Remove quota" }).click();
    await page.getByText("No quotas yet").waitFor();
  });

  it("drives a servo on a pin without hardware PWM", async () => {
    const page = await visit(first, headerOf(await idOf(first)));
    const dialog = await reserve(page, "GPIO22", { choices: { "Use as": "pwm" } });
    await dialog.waitFor({ state: "detached" });
    await page.getByLabel("Frequency in Hz").fill("50");
    await page.getByRole("button", { name: "Set frequency" }).click();
    await page.getByRole("slider").fill("7.5");
    await page.getByText("Duty cycle: 7.5 % (1.50 ms)").waitFor();
    await pin(page, "GPIO22")
      .filter({ hasText: /7\.5\s*%/ })
      .waitFor();
    await expectFits(page, "pins-servo");
    await expectAccessible(page, "a servo");
    await page.getByRole("button", { name: "Release", exact: true }).click();
    await page.getByText("Not reserved.").waitFor();
  });

  it("scans an I2C bus, and talks to a device that was reserved", async () => {
    const node = await idOf(first);
    const page = await visit(first, headerOf(node));
    await page.getByRole("button", { name: "Scan bus 1" }).click();
    await page.getByRole("button", { name: /^i2c-1:0x48/ }).click();
    await page.getByRole("button", { name: "Reserve i2c-1:0x48" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Reserve", exact: true }).click();
    await page.getByLabel("Transaction", { exact: true }).selectOption("write-register");
    await page.getByLabel("Register, in hexadecimal").fill("01");
    await page.getByLabel("Bytes, in hexadecimal").fill("zz");
    await page.getByRole("button", { name: "Send" }).click();
    await page.getByText("Enter bytes in hexadecimal").waitFor();
    await page.getByLabel("Bytes, in hexadecimal").fill("60");
    await page.getByRole("button", { name: "Send" }).click();
    const answers = page.getByRole("list", { name: "Responses, newest first" });
    await answers.getByText("wrote 1 to 0x01").waitFor();
    await page.getByLabel("Transaction", { exact: true }).selectOption("read-register");
    await page.getByRole("button", { name: "Send" }).click();
    await answers.getByRole("listitem").filter({ hasText: "read 1 from 0x01" }).getByText("60").waitFor();
    await expectFits(page, "pins-i2c");
    await expectAccessible(page, "a bus");
  });

  it("navigates the header with the arrow keys, and shows each pin's capabilities", async () => {
    const page = await visit(first, headerOf(await idOf(first)));
    await pin(page, "GPIO4").focus();
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("ArrowRight");
    expect(await page.locator(":focus").innerText()).toMatch(/^GPIO18\b/);
    await page.getByText(/^GPIO18, pin 12: .*PWM/).waitFor();
    await page.keyboard.press("Enter");
    await page
      .getByRole("region", { name: "Details of GPIO18" })
      .getByText(/^hardware/)
      .waitFor();
    expect(new URL(page.url()).searchParams.get("resource")).toBe("GPIO18");
  });

  it("fits a phone and is accessible in the light and dark themes", async () => {
    const node = await idOf(first);
    const page = await visit(first, "/pins", onPhone);
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      for (const path of [`${headerOf(node)}&resource=GPIO18`, "/pins/reservations", "/pins/limits"]) {
        await page.goto(`${first.url}${path}`);
        await page.getByRole("heading", { level: 2 }).first().waitFor();
        await expectFits(page, `${colorScheme}-${path.split("?")[0]?.slice(1).replace("/", "-")}`);
        await expectAccessible(page, `${path} on a phone in ${colorScheme}`);
      }
    }
  });

  it("shows a pin's switch and the emergency stop on a phone without scrolling", async () => {
    const node = await idOf(first);
    const { id } = await reserveOutput(clientOf(first), node, "GPIO16", { ttlMs: null });
    cleanup.add(() => clientOf(first).gpio.release(id, { force: true }));
    const page = await visit(first, `${headerOf(node)}&resource=GPIO16`, onPhone);
    for (const button of [page.getByRole("button", { name: /^High$/ }), stopButton(page)]) {
      const isOnScreen = async () => {
        const box = await button.boundingBox();
        return box !== null && box.y >= 0 && box.y + box.height <= onPhone.height;
      };
      await waitFor(`${String(button)} is on the screen`, isOnScreen);
    }
  });

  it("fits a phone with a long display name", async () => {
    const node = await idOf(first);
    const displayName = "Gewächshaus hinter der alten Garage, Pumpe links";
    await first.send("PATCH", `/api/v2/nodes/${node}`, { displayName });
    cleanup.add(async () => {
      await first.send("PATCH", `/api/v2/nodes/${node}`, { displayName: null });
    });
    const page = await visit(first, "/", onPhone);
    for (const path of ["/", `${headerOf(node)}&resource=GPIO26`, `/nodes/${node}`, "/mesh", "/events"]) {
      await page.goto(`${first.url}${path}`);
      await page.getByRole("main").getByText(displayName).filter({ visible: true }).first().waitFor();
      await expectFits(page, path);
    }
  });

  it("shows display names on the Pins, Events and Mesh pages, and in dialogs", async () => {
    const node = await idOf(first);
    const { id } = await reserveOutput(clientOf(first), node, "GPIO20", { ttlMs: null });
    cleanup.add(() => clientOf(first).gpio.release(id, { force: true }));
    await first.send("PATCH", `/api/v2/nodes/${node}`, { displayName: "Garage Pi" });
    cleanup.add(async () => {
      await first.send("PATCH", `/api/v2/nodes/${node}`, { displayName: null });
    });
    const page = await visit(first, headerOf(node));
    await page.getByRole("region", { name: "Header of Garage Pi" }).waitFor();
    await page.goto(`${first.url}/pins/reservations`);
    await page.getByRole("cell", { name: "Garage Pi" }).first().waitFor();
    await page.goto(`${first.url}/events`);
    await page.getByRole("link", { name: "Garage Pi" }).first().waitFor();
    await page.goto(`${first.url}/mesh`);
    await page.getByRole("heading", { name: "Mesh settings, seen from Garage Pi" }).waitFor();
    await page.goto(`${first.url}/nodes/${node}`);
    await page.getByRole("button", { name: "Open terminal" }).click();
    await page.getByRole("dialog", { name: "Open a terminal on Garage Pi" }).waitFor();
  });

  it("shows a monitor everything, but offers no actions that would be denied", async () => {
    const ann = { userName: "ann", password: "ann waters seven violet ferns" };
    const { password } = first.access;
    await meshMethods(clientOf(first)).users.create(
      { name: ann.userName, roles: ["monitor"], newPassword: ann.password, password },
      { timeoutMs: 60_000 },
    );
    const client = clientOf(first);
    const node = await idOf(first);
    const pump = await reserveOutput(client, node, "GPIO12", { ttlMs: null, name: "pump" });
    const visited = await openLoggedIn(
      cleanup,
      browser,
      `${first.url}${headerOf(node)}&resource=GPIO12`,
      ann,
    );
    opened.push(visited);
    const { page } = visited;
    const details = page.getByRole("region", { name: "Details of GPIO12" });
    await details.getByText("pump").waitFor();
    expect(await details.getByRole("button").count()).toBe(0);
    for (const name of [/^Stop/, /^Scan/, /^Reserve/, /^Join/]) {
      expect(await page.getByRole("button", { name }).count(), String(name)).toBe(0);
    }
    await drive(client, pump, "high");
    await pin(page, "GPIO12").filter({ hasText: "high" }).waitFor();
    await expectFits(page, "pins-monitor");
    await page.getByRole("link", { name: "Limits", exact: true }).click();
    await page.getByRole("region", { name: "Safety policy" }).getByText("Under-voltage").waitFor();
    expect(
      await page
        .getByRole("main")
        .getByRole("button", { name: /^(?!History)/ })
        .count(),
    ).toBe(0);
    await expectFits(page, "pins-monitor-limits");
    await expectAccessible(page, "the limits as a monitor sees them");
    await client.gpio.release(pump.id, { token: tokenOf(pump) });
  });

  it("explains why a board has no GPIO, and how to enable it", async () => {
    const flags = ["--board", "auto", "--gpio-driver", "gpiod", "--gpio-chip", "no-such-chip"];
    const [peer] = await enrolMesh(cleanup, 1, { meshName: "pins-without", flags });
    const visited = await openLoggedIn(cleanup, browser, `${peer.url}/pins`, peer.access);
    opened.push(visited);
    await visited.page.getByText("pi-a cannot use GPIO.").waitFor();
    await expectFits(visited.page, "pins-without-gpio");
    await expectAccessible(visited.page, "a board without GPIO");
  });

  it("shows the pins of a node that is down as unknown, and applies a write when it returns", async () => {
    const client = clientOf(first);
    const node = await idOf(second);
    const lamp = await reserveOutput(client, node, "GPIO25", { ttlMs: null, name: "lamp" });
    await drive(client, lamp, "high");
    const page = await visit(first, `${headerOf(node)}&resource=GPIO25`);
    await pin(page, "GPIO25").filter({ hasText: "high" }).waitFor();
    await second.kill("SIGKILL");
    await page.getByText("pi-b is not responding.").waitFor();
    await pin(page, "GPIO25").filter({ hasText: "unknown, last high" }).waitFor();
    await page.getByRole("button", { name: "Low", exact: true }).click();
    await page.getByText("Not yet applied").waitFor();
    await expectFits(page, "pins-away");
    await expectAccessible(page, "a node that does not answer");

    second = await second.again();
    ofAll.peer(second);
    await pin(page, "GPIO25").filter({ hasText: "low", hasNotText: "unknown" }).waitFor();
    await page.getByText("Not yet applied").waitFor({ state: "detached" });
    expect(await levelOf(client, lamp)).toBe("low");
  });
});
