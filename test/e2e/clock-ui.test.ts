// Features: nodes

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { timeSourceTexts } from "@pi-controller/nodes/contract";
import { afterAll, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { goToPage, launchBrowser, openAsAdmin } from "../support/browser.ts";
import { SettableClock } from "../support/fake-time.ts";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Starts a stopped peer as if its machine had booted with a clock that is an hour off. */
async function boot(
  { access, dataDirectory, name }: PeerProcess,
  flags: readonly string[],
): Promise<PeerProcess> {
  const note = join(dataDirectory, "clock.json");
  writeFileSync(note, readFileSync(note, "utf8").replace('"bootId":"', '"bootId":"before-'));
  const { env } = new SettableClock(join(cleanup.temporaryDirectory(), "clock"), 3_600);
  return cleanup.peer(
    await PeerProcess.start({ access, dataDirectory, env, name, flags: ["--no-mdns", ...flags] }),
  );
}

async function clockOf(peer: PeerProcess): Promise<{ source: string | null; time: string }> {
  return (await peer.request("/api/v2/mesh/clock")).body as { source: string | null; time: string };
}

it.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.fakeTime))(
  "the page gives the browser's time to all nodes that wait for it",
  async ({ skip }) => {
    const before = await startMesh(cleanup, 2);
    expect((await before[0].send("PUT", "/api/v2/mesh/clock", { afterBoot: "wait" })).status).toBe(200);
    await Promise.all(before.map((peer) => peer.kill("SIGTERM")));
    const first = await boot(before[0], []);
    const peers = [first, await boot(before[1], ["--join", first.meshAddress])];
    await allSee(peers, ["pi-a", "pi-b"], "alive");
    skip((await clockOf(first)).source === "time-server", "systemd-timesyncd confirms this machine's time");

    const { complaints, page } = await openAsAdmin(cleanup, await launchBrowser(cleanup), first);
    const banner = page.getByRole("region", { name: "Unconfirmed time" });
    await banner.getByText("Waiting for the time.").waitFor();
    await expectAccessible(page, "waiting for the time");
    await banner.getByRole("button", { name: "Use this browser’s time" }).click();
    await banner.waitFor({ state: "detached" });

    for (const peer of peers) {
      const { source, time } = await clockOf(peer);
      expect(source).toBe("person");
      expect(Math.abs(Date.parse(time) - Date.now())).toBeLessThan(60_000);
    }
    await goToPage(page, "Mesh settings");
    await page.getByRole("region", { name: "Date and time" }).getByText(timeSourceTexts.person).waitFor();
    expect(complaints).toEqual([]);
  },
);
