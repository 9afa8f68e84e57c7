import type { Browser } from "playwright-core";
import { afterEach, describe, expect, it } from "vitest";
import type { MeshAccess } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectFits, launchBrowser, logInOn, nodeRow, openPage, stopButton } from "../support/browser.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

describe.skipIf(skipWithout(capabilities.browser))("the pass that a page gets for an emergency stop", () => {
  const cleanup = new Cleanup();
  afterEach(() => cleanup.run());

  /** A page as soon as it has its pass. It is asked for once: a reload would wait for the answer to a page that is gone. */
  const openWithPass = async (browser: Browser, peer: PeerProcess, access: MeshAccess) => {
    const { page } = await openPage(cleanup, browser, `${peer.url}/nodes`);
    const given = page.waitForResponse((response) => response.url().endsWith("/session/stop-pass"));
    await logInOn(page, access);
    const { token } = (await (await given).json()) as { token: string };
    return { page, token };
  };

  it("stops outputs from a page of another origin and from the stop page, and does nothing else", async () => {
    const browser = await launchBrowser(cleanup);
    const dataDirectory = cleanup.temporaryDirectory();
    const peer = cleanup.peer(await PeerProcess.start({ name: "pi-a", dataDirectory }));
    const access = await peer.claim("passes");
    const { page, token } = await openWithPass(browser, peer, access);
    const authorization = `Bearer ${token}`;

    // To a browser, this name is another node.
    const elsewhere = peer.url.replace("127.0.0.1", "localhost");
    const stopped = await page.evaluate(
      async ([url, bearer]) => {
        const headers = { authorization: bearer ?? "", "content-type": "application/json" };
        const init = { method: "POST", headers, body: '{"reason":"smoke"}', credentials: "omit" } as const;
        return (await fetch(`${url}/api/v1/gpio-stops`, init)).status;
      },
      [elsewhere, authorization],
    );
    expect(stopped).toBe(200);
    expect((await clientOf(peer).gpio.stops()).mesh).toMatchObject([{ reason: "smoke" }]);
    for (const path of ["/api/v1/nodes", "/api/v1/gpio-stops", "/api/v1/sessions"]) {
      const refused = await fetch(peer.url + path, { headers: { authorization } });
      expect([path, refused.status]).toEqual([path, 403]);
    }

    const { page: stop } = await openPage(cleanup, browser, `${peer.url}/emergency-stop#pass=${token}`);
    await stop.getByRole("heading", { name: "Outputs are stopped" }).waitFor();
    expect(new URL(stop.url()).hash).toBe("");
    expect((await clientOf(peer).gpio.stops()).mesh).toHaveLength(2);
    await expectFits(stop, "stop-page");
  });

  it.each([
    ["at once where the browser trusts another node", true],
    ["in two clicks, without a login, where it trusts none yet", false],
  ])("stops all outputs from a page whose peer was killed, %s", async (_, isTrusted) => {
    const browser = await launchBrowser(cleanup);
    const [first, second] = (await enrolMesh(cleanup, 2, { meshName: "killed" })) as [
      PeerProcess,
      PeerProcess,
    ];
    const client = clientOf(second);
    const { node } = await second.mesh();
    const pump = await reserveOutput(client, node, "GPIO17", { ttlMs: null, onExpire: "low" });
    await drive(client, pump, "high");
    const { page } = await openWithPass(browser, first, first.access);
    await nodeRow(page, second.name).waitFor();
    // A certificate that the browser does not know keeps a page's requests from the node, and no person.
    if (!isTrusted) await page.route(`${second.url}/**`, (route) => route.abort("connectionfailed"));

    await first.kill("SIGKILL");
    await stopButton(page).click();
    const dialog = page.getByRole("dialog");
    const stop = isTrusted
      ? dialog.getByRole("button", { name: "Stop all outputs" })
      : dialog.getByRole("link", { name: second.name });
    await stop.waitFor({ timeout: 5_000 });
    const beganMs = performance.now();
    await stop.click();
    await waitFor("the pump is off", async () => (await levelOf(client, pump)) === "low", {
      withinMs: 10_000,
      everyMs: 20,
    });
    if (isTrusted) {
      expect(performance.now() - beganMs).toBeLessThan(2_000);
      await page
        .getByRole("region", { name: "Emergency stop" })
        .getByText("Emergency stop of all outputs")
        .waitFor();
    }
  });
});
