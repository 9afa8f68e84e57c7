import { putRole } from "@pi-controller/access/contract";
import { deleteFlag, setFlag } from "@pi-controller/flags/contract";
import type { Rule } from "@pi-controller/schema";
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { expectAccessible } from "../../support/accessibility.ts";
import { nodeOf } from "../../support/acts.ts";
import { expectFits, openAsAdmin } from "../../support/browser.ts";
import { Cleanup, type PeerProcess } from "../../support/peer-process.ts";
import { clientOf } from "../../support/pins.ts";
import type { OneNodeUi } from "./shared.ts";

/** The browser logs the refusal of a stale revision, and each look at a deleted resource. */
const REFUSED = /status of (404|412)/;

let peer: PeerProcess;
let page: Page;

const button = (name: string) => page.getByRole("button", { name, exact: true });
const field = (label: string) => page.getByLabel(label, { exact: true });
const read = async (path: string) => (await peer.request(`/api/v2/${path}`)).body;
const untilClosed = () => page.getByRole("dialog").waitFor({ state: "detached" });

/** Opens the list of flags, after one has been given these values in turn. */
async function openFlag(name: string, ...values: number[]): Promise<void> {
  for (const value of values) await clientOf(peer).call(setFlag, { name, value, description: "Minutes" });
  await page.goto(`${peer.url}/flags`);
}

export function describeResourcePage(ui: () => OneNodeUi): void {
  describe("the resource page", () => {
    const cleanup = new Cleanup();
    afterAll(() => cleanup.run());

    let complaints: string[];
    beforeAll(async () => {
      ({ peer } = ui());
      ({ complaints, page } = await openAsAdmin(cleanup, ui().browser, peer));
    });
    afterEach(() => expect(complaints.filter((text) => !REFUSED.test(text))).toEqual([]));

    describeForms();
    describeHistory();
  });
}

function describeForms(): void {
  it("does not give back a right that was removed while a role's form was open", async () => {
    const { password } = peer.access;
    const seeing: Rule = { verbs: ["list"], resources: ["nodes"] };
    const changing: Rule = { verbs: ["update"], resources: ["nodes"] };
    await clientOf(peer).call(putRole, { name: "gardener", rules: [seeing, changing], password });
    await page.goto(`${peer.url}/security/roles`);
    await button("Change gardener").click();
    await field("Description (optional)").fill("Waters the plants");
    await clientOf(peer).call(putRole, { name: "gardener", rules: [seeing], password });
    await field("Your password").fill(password);
    await button("Save").click();
    await page
      .getByRole("alert")
      .getByRole("row", { name: /Rights.*update nodes/ })
      .waitFor();
    await expectFits(page, "resource-stale");
    await expectAccessible(page, "a form after another user's edit");
    await button("Save").click();
    await untilClosed();
    expect(await read("roles/gardener")).toMatchObject({ description: "Waters the plants", rules: [seeing] });
  });

  it("refuses to add a flag whose name exists, however often Save is pressed", async () => {
    await openFlag("taken", 1);
    await button("Add flag…").click();
    await field("Name").fill("taken");
    await field("Value").fill("2");
    for (let attempt = 0; attempt < 2; attempt++) {
      await Promise.all([
        page.waitForResponse((response) => response.status() === 412),
        button("Save").click(),
      ]);
      await page.getByText("This flag already exists").waitFor();
    }
    expect(await read("flags/taken")).toMatchObject({ value: 1, description: "Minutes" });
    await field("Name").fill("free");
    await button("Save").click();
    await button("Edit… free").waitFor();
  });

  it("keeps both users' changes of a flag when the second one saves again", async () => {
    await openFlag("shared", 1);
    await button("Edit… shared").click();
    await field("Value").fill("2");
    await clientOf(peer).call(setFlag, { name: "shared", description: "Hours" });
    await button("Save").click();
    await page.getByText(/Somebody else has changed this flag.* by admin/).waitFor();
    await button("Save").click();
    await untilClosed();
    expect(await read("flags/shared")).toMatchObject({ value: 2, description: "Hours" });
  });

  it("saves a setting through the form that its schema gives", async () => {
    await page.goto(`${peer.url}/pins/limits`);
    await button("Change the policy…").click();
    await field("On overheating").selectOption("Stop its outputs");
    await expectFits(page, "resource-generated-form");
    await button("Save").click();
    await untilClosed();
    await page.getByRole("region", { name: "Safety policy" }).getByText("Stop its outputs").waitFor();
    await expectFits(page, "resource-setting");
  });
}

function describeHistory(): void {
  it("goes two steps back when Undo is pressed twice", async () => {
    await openFlag("steps", 10, 20, 30);
    for (const value of ["20", "10"]) {
      await button("Undo steps").click();
      await page.getByRole("cell", { name: value, exact: true }).waitFor();
    }
    await expectFits(page, "resource-list");
    await expectAccessible(page, "a list of resources");
  });

  it("undoes the deletion of a flag", async () => {
    await openFlag("oops", 1);
    await button("Delete oops").click();
    await button("Delete flag").click();
    await button("Edit… oops").waitFor({ state: "detached" });
    await button("Undo the deletion of oops").click();
    await button("Edit… oops").waitFor();
  });

  it("brings back a flag that was deleted elsewhere, from a history that names its node", async () => {
    await clientOf(peer).call(setFlag, { name: "gone", value: 1 });
    await clientOf(peer).call(setFlag, { name: "gone", overrides: [{ node: await nodeOf(peer), value: 2 }] });
    await clientOf(peer).call(deleteFlag, { name: "gone" });
    await page.goto(`${peer.url}/flags`);
    await button("Bring back… a deleted flag").click();
    await field("Name").fill("gone");
    await button("Show history").click();
    await page.getByRole("dialog").getByRole("cell", { name: "Node: pi-a, Value: 2" }).waitFor();
    await expectFits(page, "resource-history");
    await expectAccessible(page, "the history of a resource");
    await button("Restore revision 2").click();
    await expect.poll(() => read("flags/gone")).toMatchObject({ overrides: [{ value: 2 }] });
  });
}
