import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FatPartition } from "../../scripts/image/file-systems.ts";
import { randomPassword, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { goToPage, launchBrowser, nodeRow, onPhone, openPage } from "../support/browser.ts";
import { cardOffsets } from "../support/card-image.ts";
import {
  type Desk,
  EMULATED_STAGE_MS,
  type FirstStart,
  makePrivateCard,
  PI_NAME,
  prepareDesk,
  switchOn,
} from "../support/emulated-pi/new-card.ts";
import { startOn } from "../support/hosts.ts";
import {
  claimInBrowser,
  FIRST_RUN_ARGUMENTS,
  firstRunScript,
  makeLikeDownloaded,
  submitApproval,
  writeCard,
} from "../support/imager.ts";
import { Cleanup } from "../support/peer-process.ts";
import { buildReleaseFolder, releaseKey } from "../support/release-folder.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Builds a release, and writes its image to a card with a user's settings, as Raspberry Pi Imager does. */
async function cardFromRelease({ directory, downloaded }: Desk): Promise<string> {
  const [release, card] = [join(directory, "release"), join(directory, "card.img")];
  const [packageFile = ""] = await makePackages(["arm64"]);
  await makeLikeDownloaded(downloaded);
  await buildReleaseFolder(release, {
    address: "https://example.org/pi-controller",
    key: await releaseKey(cleanup),
    packageFile,
    image: { from: downloaded, compression: 0 },
  });
  await writeCard(release, card);
  const boot = new FatPartition(card, cardOffsets.boot);
  await boot.write("firstrun.sh", firstRunScript(PI_NAME));
  await boot.write("cmdline.txt", `${String(await boot.read("cmdline.txt")).trim()} ${FIRST_RUN_ARGUMENTS}`);
  return card;
}

describe.skipIf(
  skipWithout(capabilities.emulatedPi) ||
    skipWithout(capabilities.browser) ||
    skipWithout(capabilities.repositories),
)("an emulated Pi with a card from a release", { timeout: 2 * EMULATED_STAGE_MS }, () => {
  const password = randomPassword();
  let desk: Desk;
  let pi: FirstStart;
  let page: Page;

  beforeAll(async () => {
    desk = await prepareDesk(cleanup);
    pi = await switchOn(cleanup, desk, await cardFromRelease(desk));
    await pi.servesPage();
  }, 2 * EMULATED_STAGE_MS);

  it("says on its console that it is installing the package", () => {
    expect(pi.shown()).toContain("Pi-Controller is being installed");
  });

  it("finishes its boot although nobody answers the user dialog", () => pi.finishesBoot());

  it("uses 16 KiB memory pages, like a Pi 5", () => {
    expect(pi.shown()).toContain("Page size: 16384");
  });

  it("is claimed on a phone with the user and password from Imager", async () => {
    const browser = await launchBrowser(cleanup, desk.computer);
    ({ page } = await openPage(cleanup, browser, "about:blank", onPhone));
    page.setDefaultTimeout(EMULATED_STAGE_MS);
    await page.goto(`https://${desk.pi.address}:8080`);
    await page.getByRole("heading", { level: 1, name: `Set up ${PI_NAME}` }).waitFor();
    await claimInBrowser(page, password);
  });

  it("admits a node that has another kind of processor", async () => {
    const other = await startOn(cleanup, desk.computer, "desk");
    await goToPage(page, "Nodes");
    await page.getByRole("button", { name: "Approve desk" }).click();
    await page.getByLabel("Set-up code", { exact: true }).fill(await setupCodeIn(other.dataDirectory));
    await submitApproval(page, password);
    await page.getByRole("button", { name: "Done" }).click();
    await nodeRow(page, "desk").getByText("alive").waitFor();
  });

  it("can also get a private card with a set-up code from `npm run image`", async () => {
    const card = await makePrivateCard(desk, "name: pi-attic\n");
    const settings = await new FatPartition(card, cardOffsets.boot).read("pi-controller.yaml");
    expect(String(settings)).toMatch(/^name: pi-attic\r\nsetup-code: [\w-]{23}\r\n$/);
    expect(existsSync(card.replace(/img$/, "rpi-imager-manifest"))).toBe(true);
  });
});
