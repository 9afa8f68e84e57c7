import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { createJoinToken } from "../../scripts/mesh-setup.ts";
import { run } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { makeArm64Image } from "../support/emulated-pi/arm64-system.ts";
import { startEmulatedPi } from "../support/emulated-pi/emulated-pi.ts";
import { askFrom, isListening } from "../support/from-host.ts";
import { startOn } from "../support/hosts.ts";
import { Ethernet } from "../support/namespaces.ts";
import { allSee, Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

/** Promised for two cores that do nothing else. */
const PAGE_WITHIN_MS = 90_000;
/** So that a failure tells how long it really took. */
const STARTS_WITHIN_MS = 300_000;
const JOINS_WITHIN_MS = 300_000;
const PREPARED_WITHIN_MS = 600_000;
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.emulatedPi))("a Pi that is started from a new card", () => {
  it(
    "serves its page, and joins the mesh of the token on its boot partition",
    async () => {
      const ethernet = new Ethernet();
      cleanup.add(() => ethernet.remove());
      const [desk, pi] = [ethernet.addHost("desk"), ethernet.addHost("pi")];
      const directory = cleanup.temporaryDirectory("pi-controller-card-");
      const [downloaded, card, settings] = ["raspios.img", "card.img", "pi-controller.yaml"].map((name) =>
        join(directory, name),
      ) as [string, string, string];
      await makeArm64Image(downloaded, pi.address);

      const member = await startOn(cleanup, desk, "desk");
      const access = await member.claim("garden");
      const token = await createJoinToken((path, init) => member.request(path, init), access);
      writeFileSync(settings, `name: pi-kitchen\r\njoin-token: ${token}\r\n`);
      const options = ["--from", downloaded, "--to", card, "--settings", settings];
      expect(await run(["npm", "run", "--silent", "image", "--", ...options])).toBe(0);

      let pageMs = Number.POSITIVE_INFINITY;
      const startedMs = performance.now();
      const shown = await startEmulatedPi(cleanup, card, pi);
      try {
        const hasPage = async () =>
          (await isListening(desk, pi.address, 8080)) &&
          (await askFrom(desk, `https://${pi.address}:8080/`)).status === 200;
        await waitFor("its page", hasPage, { withinMs: STARTS_WITHIN_MS, everyMs: 500 });
        pageMs = performance.now() - startedMs;
        console.log(`Its page was there after ${Math.round(pageMs / 1000)} s.`);
        await allSee([member], ["pi-kitchen"], "alive", JOINS_WITHIN_MS);
        console.log(`It was a member after ${Math.round((performance.now() - startedMs) / 1000)} s.`);
        const hasBooted = () => shown().includes("The boot has finished");
        await waitFor("the user dialog does not block the boot", hasBooted, { withinMs: JOINS_WITHIN_MS });
      } catch (error) {
        throw new Error(`The display has shown:\n${shown().slice(-3_000)}`, { cause: error });
      }
      expect(shown()).toContain("Pi-Controller is being installed");
      expect(pageMs).toBeLessThan(PAGE_WITHIN_MS);
    },
    PREPARED_WITHIN_MS + STARTS_WITHIN_MS + JOINS_WITHIN_MS,
  );
});
