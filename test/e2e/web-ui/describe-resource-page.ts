import { join } from "node:path";
import { putRole, removeRole } from "@pi-controller/access/contract";
import { applyPackage, listPackages } from "@pi-controller/deployments/contract";
import { deleteFlag, setFlag } from "@pi-controller/flags/contract";
import { removePinQuota, setPinQuota } from "@pi-controller/pins/contract";
import { protectNode } from "@pi-controller/power/contract";
import type { Rule } from "@pi-controller/schema";
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { expectAccessible } from "../../support/accessibility.ts";
import { nodeOf } from "../../support/acts.ts";
import { expectFits, openAsAdmin } from "../../support/browser.ts";
import { Cleanup, type PeerProcess } from "../../support/peer-process.ts";
import { clientOf } from "../../support/pins.ts";
import { writeTinyImage } from "../../support/program-images.ts";
import type { OneNodeUi } from "./shared.ts";

/** The browser logs the refusal of a stale revision, and each look at a deleted resource. */
const REFUSED = /status of (404|412)/;

const FUNCTIONS = "functions: [{ key: tool, provision_config: { container_image: tool } }]";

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
    describeOtherKinds(cleanup);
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
    await page
      .getByRole("dialog")
      .getByRole("row", { name: /^gone .*admin/ })
      .waitFor();
    await expectFits(page, "resource-deleted");
    await expectAccessible(page, "the deleted resources");
    await button("History of gone").click();
    await page.getByRole("dialog").getByRole("cell", { name: "Node: pi-a, Value: 2" }).waitFor();
    await expectFits(page, "resource-history");
    await expectAccessible(page, "the history of a resource");
    await button("Restore revision 2").click();
    await expect.poll(() => read("flags/gone")).toMatchObject({ overrides: [{ value: 2 }] });
  });
}

function describeOtherKinds(cleanup: Cleanup): void {
  it("lists a deleted role and a deleted pin quota, each on its own page", async () => {
    const { password } = peer.access;
    const client = clientOf(peer);
    await client.call(putRole, {
      name: "guest",
      rules: [{ verbs: ["list"], resources: ["nodes"] }],
      password,
    });
    await client.call(removeRole, { name: "guest", password });
    await client.call(setPinQuota, { namespace: "lab", pins: 2 });
    await client.call(removePinQuota, { namespace: "lab" });
    for (const [path, name] of [
      ["security/roles", "guest"],
      ["pins/limits", "lab"],
    ]) {
      await page.goto(`${peer.url}/${path}`);
      await page.getByRole("button", { name: /^Bring back/ }).click();
      await button(`History of ${name}`).waitFor();
      expect(
        await page
          .getByRole("dialog")
          .getByRole("button", { name: /^History/ })
          .count(),
      ).toBe(1);
    }
  });

  it("keeps a protection that was changed while its removal was being confirmed", async () => {
    await page.goto(`${peer.url}/power`);
    await button("Protect a node…").click();
    await field("Reason").fill("Runs the heating");
    await expectFits(page, "protection-form");
    await button("Save").click();
    await page.getByRole("cell", { name: "Runs the heating" }).waitFor();
    await expectFits(page, "protections");
    await button("Remove the protection of pi-a").click();
    await button("Remove protection").waitFor();
    await clientOf(peer).call(protectNode, { node: await nodeOf(peer), reason: "Runs the pump" });
    await button("Remove protection").click();
    await page.getByRole("alert").getByRole("cell", { name: "Runs the pump" }).waitFor();
    await button("Remove protection").click();
    await page.getByText("No node is protected").waitFor();
  });

  it("deletes no version of a package if one was added while that was being confirmed", async () => {
    const add = (version: string) =>
      clientOf(peer).call(applyPackage, { source: `name: tools\nversion: ${version}\n${FUNCTIONS}` });
    const versions = async () => (await clientOf(peer).call(listPackages, {})).items[0]?.versions;
    await add("1.0.0");
    await add("2.0.0");
    await page.goto(`${peer.url}/packages`);
    await button("Delete tools").click();
    await button("Delete package").waitFor();
    await add("3.0.0");
    await button("Delete package").click();
    await page.getByText("Somebody else has just changed this").waitFor();
    expect(await versions()).toHaveLength(3);
    await page.reload();
    await button("Delete tools").click();
    await button("Delete package").click();
    await page.getByText("No packages yet").waitFor();
    await button("Bring back… a deleted package").click();
    await button("History of tools@2.0.0").click();
    await button("Restore revision 1").click();
    await expect.poll(versions).toEqual(["2.0.0"]);
  });

  it("deletes an image with the revision from its history", async () => {
    await page.goto(`${peer.url}/images`);
    const archive = join(cleanup.temporaryDirectory(), "tiny.tar");
    await writeTinyImage(archive, "tiny:1", "tiny");
    await button("Upload image").click();
    await page.getByLabel("Archive").setInputFiles(archive);
    await button("Upload").click();
    await button("History of docker.io/library/tiny:1").click();
    await page.getByText("Revision 1:").waitFor();
    await expectFits(page, "image-history");
    await page.keyboard.press("Escape");
    await expectFits(page, "images");
    await button("Delete docker.io/library/tiny:1").click();
    const [request] = await Promise.all([
      page.waitForRequest((each) => each.method() === "DELETE"),
      button("Delete image").click(),
    ]);
    expect(request.headers()["if-match"]).toMatch(/^"[0-9a-f]{16}"$/);
    await page.getByText("No images yet").waitFor();
  });
}
