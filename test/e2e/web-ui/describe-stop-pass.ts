import type { Browser } from "playwright-core";
import { afterEach, describe, expect, it } from "vitest";
import { nodeOf } from "../../support/acts.ts";
import { expectFits, logInOn, nodeRow, openPage, stopButton } from "../../support/browser.ts";
import { Cleanup, type PeerProcess } from "../../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../../support/pins.ts";
import type { TwoNodeUi } from "./shared.ts";

/** Opens a page, and waits until it has its pass. */
async function openWithPass(cleanup: Cleanup, browser: Browser, peer: PeerProcess) {
  const { page } = await openPage(cleanup, browser, `${peer.url}/nodes`);
  const given = page.waitForResponse((response) => response.url().endsWith("/session/stop-pass"));
  await logInOn(page, peer.access);
  const { token } = (await (await given).json()) as { token: string };
  return { page, token };
}

async function clearStops(peer: PeerProcess): Promise<void> {
  const { gpio } = clientOf(peer);
  const stops = (await gpio.stops()).mesh.map(({ id }) => id);
  if (stops.length > 0) expect(await gpio.clear(null, { stops })).toMatchObject({ mesh: [] });
}

export function describeStopPass(ui: () => TwoNodeUi): void {
  describe("a page's emergency stop pass", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("allows only stopping outputs, from another origin or from the stop page", async () => {
      const { browser, first: peer } = ui();
      const { page, token } = await openWithPass(cleanup, browser, peer);
      cleanup.add(() => clearStops(peer));
      const authorization = `Bearer ${token}`;

      // To a browser, this name is another node.
      const elsewhere = peer.url.replace("127.0.0.1", "localhost");
      const stopped = await page.evaluate(
        async ([url, bearer]) => {
          const headers = { authorization: bearer ?? "", "content-type": "application/json" };
          const init = { method: "POST", headers, body: '{"reason":"smoke"}', credentials: "omit" } as const;
          return (await fetch(`${url}/api/v2/pin-stops`, init)).status;
        },
        [elsewhere, authorization],
      );
      expect(stopped).toBe(200);
      expect((await clientOf(peer).gpio.stops()).mesh).toMatchObject([{ reason: "smoke" }]);
      for (const path of ["/api/v2/nodes", "/api/v2/pin-stops", "/api/v2/sessions"]) {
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
      ["through another node that the browser trusts", true],
      ["in two clicks and without a login, if the browser trusts no other node", false],
    ])("stops all outputs from a page whose peer was killed, %s", async (_, isTrusted) => {
      const { browser, first, second, restart } = ui();
      const client = clientOf(second);
      const pump = await reserveOutput(client, await nodeOf(second), "GPIO17", {
        ttlMs: null,
        onExpire: "low",
      });
      await drive(client, pump, "high");
      const { page } = await openWithPass(cleanup, browser, first);
      await nodeRow(page, second.name).waitFor();
      // An unknown certificate blocks a page's requests, but a person can still follow a link.
      if (!isTrusted) await page.route(`${second.url}/**`, (route) => route.abort("connectionfailed"));

      await first.kill("SIGKILL");
      cleanup.add(async () => {
        await restart(first);
        await client.gpio.release(pump.id, { force: true });
        await clearStops(second);
      });
      await stopButton(page).click();
      const dialog = page.getByRole("dialog");
      const stop = isTrusted
        ? dialog.getByRole("button", { name: "Stop all outputs" })
        : dialog.getByRole("link", { name: second.name });
      await stop.click();
      await expect.poll(() => levelOf(client, pump)).toBe("low");
      if (isTrusted) {
        await page
          .getByRole("region", { name: "Emergency stop" })
          .getByText("Emergency stop of all outputs")
          .waitFor();
      }
    });
  });
}
