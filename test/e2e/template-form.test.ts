// Features: templates
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import { launchBrowser, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.browser))("the form of a node template", () => {
  it("shows the template's commands, and lets a ticked node trigger its jobs", async () => {
    const [peer] = await startMesh(cleanup, 1);
    const node = await nodeOf(peer);
    async function send(method: string, path: string, body: object): Promise<void> {
      const answer = await peer.send(method, `/api/v2/${path}`, body);
      expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
    }
    const labels = { room: "lab" };
    await send("PUT", `nodes/${node}`, { name: "bench-pi", labels });
    await send("POST", "jobs", { name: "copy", command: ["true"], schedule: { cron: "@yearly" } });
    const rule = {
      name: "copy",
      when: { type: "change", device: "wish" },
      actions: [{ type: "job", job: "copy" }],
    };
    await send("PUT", "node-templates/bench", {
      labels,
      devices: [
        { name: "wish", kind: "switch", virtual: true },
        { name: "load", kind: "sensor", source: "command", command: "echo 41" },
      ],
      rules: [rule],
    });

    const { page } = await openAsAdmin(cleanup, await launchBrowser(cleanup), peer, { path: "/templates" });
    await page.getByRole("button", { name: /^Edit.* bench/ }).click();
    await page.getByRole("group", { name: "Nodes that may trigger its jobs" }).getByRole("checkbox").check();
    expect(await page.getByText("load runs").allTextContents()).toEqual(["load runs echo 41"]);
    await expectAccessible(page, "a template that runs jobs");
    await page.getByRole("button", { name: "Save template" }).click();
    await expect
      .poll(async () => (await peer.request("/api/v2/node-templates/bench")).body)
      .toMatchObject({ jobNodes: [node] });
  });
});
