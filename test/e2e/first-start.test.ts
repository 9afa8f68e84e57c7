import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { EMULATED_STAGE_MS, type FirstStart, startFromNewCard } from "../support/emulated-pi/new-card.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.emulatedPi))("an emulated Pi with a new card", () => {
  let pi: FirstStart;

  beforeAll(async () => {
    pi = await startFromNewCard(cleanup);
    await pi.servesPage();
  }, 2 * EMULATED_STAGE_MS);

  it("says on its console that it is installing the package", () => {
    expect(pi.shown()).toContain("Pi-Controller is being installed");
  });

  it("joins the mesh of the token on its boot partition", () => pi.joinsMesh(), 2 * EMULATED_STAGE_MS);

  it(
    "finishes its boot although nobody answers the user dialog",
    () => pi.finishesBoot(),
    2 * EMULATED_STAGE_MS,
  );

  it("uses 16 KiB memory pages, like a Pi 5", () => {
    expect(pi.shown()).toContain("Page size: 16384");
  });
});
