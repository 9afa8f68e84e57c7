import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, goToPage, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("the Jobs page", { timeout: 120_000 }, () => {
  let peer: PeerProcess;
  let page: Page;
  let complaints: string[];

  beforeAll(async () => {
    const browser = await launchBrowser(cleanup);
    const [first] = await enrolMesh(cleanup, 1, { meshName: "jobs-ui" });
    if (first === undefined) throw new Error("A peer was started");
    peer = first;
    ({ complaints, page } = await openLoggedIn(cleanup, browser, peer.url, peer.access));
  }, 240_000);

  afterEach(() => expect(complaints).toEqual([]));

  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const field = (label: string) => page.getByLabel(label, { exact: true });
  const region = (name: string) => page.getByRole("region", { name, exact: true });

  it("runs a script, shows its output as text while it runs, and cancels it", async () => {
    await goToPage(page, "Jobs");
    await page.getByRole("link", { name: "New job" }).click();
    await field("What to run").selectOption("A script");
    await field("Script").fill(
      String.raw`printf '<b>bold</b>\n\033[31mred\033[0m\n'; echo oops >&2; exec sleep 600`,
    );
    await field("Where").selectOption("All nodes");
    await field("Name").fill("hello");
    await region("Preview").getByText("limits are not enforced on pi-a").waitFor();
    await button("Run job").click();

    const output = page.getByRole("log", { name: "Output" });
    await output.getByText("<b>bold</b>", { exact: true }).waitFor();
    await output.getByText("red", { exact: true }).waitFor();
    await page.getByText("limits are not enforced on pi-a").waitFor();
    await button("Cancel job").click();
    await region("Runs").getByText("cancelled").first().waitFor();
    await button("Show output from pi-a").click();
    await page.getByRole("heading", { name: "Output from pi-a" }).waitFor();
    await output.getByText("oops", { exact: true }).waitFor();
    await expectFits(page, "job");
    await expectAccessible(page, "job");
  });

  it("previews a schedule that does not fit, creates and pauses it, and lists it beside a failed job", async () => {
    await page.goto(`${peer.url}/new-job`);
    await field("Command").fill("date");
    await field("When").selectOption("On a schedule");
    await field("Schedule").fill("30 2 * * *");
    await field("Name").fill("nightly");
    await page.getByText("More settings").click();
    await field("Memory in MiB").fill("900000");
    await region("Preview").getByText("not enough memory").waitFor();
    await region("Preview").getByRole("heading", { name: "Next runs" }).waitFor();
    await expectFits(page, "new-job");
    await expectAccessible(page, "new-job");
    await button("Create schedule").click();
    await button("Pause").click();
    await button("Resume").waitFor();
    await page.getByRole("link", { name: "All jobs" }).click();
    await page.getByRole("row", { name: /^nightly paused/ }).waitFor();
    await peer.send("POST", "/api/v1/jobs", { command: ["false"], placement: { kind: "all" } });
    await page.getByRole("row", { name: /^false failed pi-a: exited with code 1/ }).waitFor();
    await expectFits(page, "jobs");
    await expectAccessible(page, "jobs");
  });

  it("revokes a lock", async () => {
    // The first request in a mesh may be refused while the voters are chosen.
    const acquire = () => peer.send("POST", "/api/v1/locks/pump/acquire", { ttlMs: 300_000, waitMs: 2_000 });
    await expect.poll(acquire, { timeout: 30_000 }).toMatchObject({ status: 200 });
    await page.goto(`${peer.url}/locks`);
    await button("Revoke… pump").click();
    await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
    await region("Held locks").getByText("(revoked)").waitFor();
    await expectFits(page, "locks");
  });

  it("changes a flag, and undoes that", async () => {
    await page.goto(`${peer.url}/flags`);
    await button("Add flag…").click();
    await field("Name").fill("garden.minutes");
    await field("Value").fill("10");
    await button("Save").click();
    await button("Edit… garden.minutes").click();
    await field("Value").fill("20");
    await button("Save").click();
    await page.getByRole("cell", { name: "20", exact: true }).waitFor();
    await button("Undo garden.minutes").click();
    await page.getByRole("cell", { name: "10", exact: true }).waitFor();
    await expectFits(page, "flags");
  });

  it("opens a terminal on a node's page, with colours", async () => {
    await page.goto(`${peer.url}/nodes/${await nodeOf(peer)}`);
    await button("Open terminal").click();
    await field("Your password").fill(peer.access.password);
    // Panels that load late can push the terminal out of view in the same way.
    await page.evaluate("window.scrollTo(0, 0)");
    await button("Open").click();
    const terminal = region("Terminal");
    await terminal.locator(".xterm-rows", { hasText: /[$#]/ }).waitFor();
    await page.keyboard.type(String.raw`printf '\e[31m%s\n\e[38;2;1;200;3m%s\e[0m\n' red true-colour`);
    await page.keyboard.press("Enter");

    // One comes from a style sheet and one from a style attribute, and the content security policy must block neither.
    const colourOf = (text: string) => () =>
      terminal
        .getByText(text, { exact: true })
        .evaluate((span) => span.ownerDocument.defaultView.getComputedStyle(span).color);
    await expect.poll(colourOf("red"), { timeout: 30_000 }).toBe("rgb(204, 0, 0)");
    await expect.poll(colourOf("true-colour"), { timeout: 30_000 }).toBe("rgb(1, 200, 3)");
    await expectFits(page, "terminal");
    await terminal.locator("textarea").focus();
    await page.keyboard.type("exit\n");
    await terminal.getByText("The terminal ended because the shell exited.").waitFor();
  });
});
