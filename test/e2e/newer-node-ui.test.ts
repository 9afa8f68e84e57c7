// A page that is open during an upgrade gets answers from a later release.
// Features: ui, devices, rules
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { goToPage, launchBrowser, logInOn, openPage } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Replaces every kind, state and status in JSON, except those of messages and of the node, without which the page asks for little. */
const newer = (json: string): string =>
  json
    .replaceAll(
      /"(kind|state|status|severity|class)":"(?!hello|changes|event|heartbeat|peer|alive)[\w-]+"/g,
      '"$1":"newer"',
    )
    .replaceAll(/"type":"\w+\.[\w.-]+"/g, '"type":"newer.event"');

describe.skipIf(skipWithout(capabilities.browser))("the page", () => {
  it("shows every list and a device although it knows none of its kinds and statuses", async () => {
    const [peer] = await startMesh(cleanup, 1);
    const requests = [
      ["devices", { name: "pump", displayName: "Pump", node: "pi-a", kind: "switch", gpio: 17 }],
      ["devices", { name: "door", node: "pi-a", kind: "contact", class: "door", gpio: 27 }],
      [
        "rules",
        {
          name: "rinse",
          when: { type: "change", device: "door" },
          actions: [{ type: "set", device: "pump", value: "on" }],
        },
      ],
      ["jobs", { command: ["true"] }],
    ] as const;
    for (const [path, body] of requests)
      expect((await peer.send("POST", `/api/v2/${path}`, body)).status).toBeLessThan(300);
    const { complaints, page } = await openPage(
      cleanup,
      await launchBrowser(cleanup, undefined, { startsAtHome: true }),
      "about:blank",
    );
    await page.route(/\/api\/v2\/(?!session)/, async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, body: newer(await response.text()) });
    });
    // Closing the browser would fail the requests that are still on their way.
    onTestFinished(() => page.unrouteAll({ behavior: "ignoreErrors" }));
    await page.routeWebSocket(/./, (socket) => {
      socket.connectToServer().onMessage((message) => socket.send(newer(String(message))));
    });
    await page.goto(peer.url);
    await logInOn(page, peer.access);
    await page.getByRole("link", { name: /Pump$/ }).first().waitFor();
    const titles = await page
      .getByRole("navigation", { name: "Pages" })
      .locator("a:not([href*=manual])")
      .allTextContents();
    const failures: string[] = [];
    for (const title of titles) {
      await goToPage(page, title);
      await page.getByRole("heading", { level: 1 }).waitFor();
      await expect.poll(() => page.getByText(/^Loading/).count()).toBe(0);
      failures.push(...complaints.splice(0).map((complaint) => `${title}: ${complaint}`));
    }
    expect(titles).toContain("Devices");
    expect(failures).toEqual([]);
    await goToPage(page, "Devices");
    await page.getByRole("link", { name: /Pump$/ }).first().click();
    await page.getByText("cannot show or edit its settings").waitFor();
    expect([await page.getByRole("button", { name: "Edit", exact: true }).count(), complaints]).toEqual([
      0,
      [],
    ]);
  });
});
