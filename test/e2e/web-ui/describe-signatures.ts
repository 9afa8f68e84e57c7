import { createApiToken, removeUser, revokeApiToken } from "@pi-controller/access/contract";
import { createClient } from "@pi-controller/client";
import { deleteJob, submitJob } from "@pi-controller/jobs/contract";
import { getMesh } from "@pi-controller/nodes/contract";
import { listPower, protectNode } from "@pi-controller/power/contract";
import { afterEach, describe, expect, it } from "vitest";
import { expectAccessible } from "../../support/accessibility.ts";
import { addUser, logIn } from "../../support/acts.ts";
import { expectFits, openAsAdmin } from "../../support/browser.ts";
import { Cleanup, type PeerProcess } from "../../support/peer-process.ts";
import { sendWith } from "../../support/signed-kinds.ts";
import type { OneNodeUi } from "./shared.ts";

const clientWith = (peer: PeerProcess, bearer: string) =>
  createClient({ baseUrl: peer.url, credentials: { bearer } });

/** Leaves a protection that is up for review. */
async function protectWithRevokedToken(peer: PeerProcess): Promise<void> {
  const { apiToken, password } = peer.access;
  const admin = clientWith(peer, apiToken);
  const { id, token } = await admin.call(createApiToken, { name: "signer", expiresInDays: 1, password });
  const { node } = await admin.call(getMesh, {});
  await clientWith(peer, token).call(protectNode, { node, reason: "heating" });
  await admin.call(revokeApiToken, { id, password, stolen: true });
}

export function describeSignaturesPage(ui: () => OneNodeUi): void {
  describe("the signed records under Security", () => {
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it("lets an admin find a stolen token's record from the overview, renew it and delete it", async () => {
      const { browser, peer } = ui();
      await protectWithRevokedToken(peer);
      const { complaints, page } = await openAsAdmin(cleanup, browser, peer);
      const item = page.getByRole("listitem").filter({ hasText: /records? could be/ });
      await item.getByRole("link", { name: "need a new signature" }).click();
      const row = page.getByRole("row").filter({ hasText: "Protection of" });
      await row.getByText("It is still in effect on this node").waitFor();
      await expectAccessible(page, "the signed records");

      const dialog = page.getByRole("dialog");
      await page.getByRole("button", { name: "Renew all…" }).click();
      await dialog.getByText("may be the thief's").waitFor();
      await dialog.getByRole("button", { name: "Renew", exact: true }).click();
      await row.getByText("valid", { exact: true }).waitFor();

      await row.getByRole("button", { name: /^Delete/ }).click();
      await dialog.getByRole("button", { name: "Delete", exact: true }).click();
      await row.waitFor({ state: "detached" });
      const { items } = await clientWith(peer, peer.access.apiToken).call(listPower, {});
      expect(items.flatMap(({ protection }) => protection ?? [])).toEqual([]);
      expect(complaints).toEqual([]);
    });

    it("lets an admin resume a job that a revoked token has suspended", async () => {
      const { browser, peer } = ui();
      const { apiToken, password } = peer.access;
      const admin = clientWith(peer, apiToken);
      const { id, token } = await admin.call(createApiToken, { name: "fan", expiresInDays: 1, password });
      const job = { name: "fan", role: "operator", command: ["true"], schedule: { cron: "@yearly" } };
      await clientWith(peer, token).call(submitJob, job);
      await admin.call(revokeApiToken, { id, password, stolen: true });
      const { page } = await openAsAdmin(cleanup, browser, peer, { path: "/jobs/fan" });
      await page.getByText("Suspended: the job lost its role").waitFor();
      await page.getByRole("button", { name: "Resume" }).click();
      await page.getByText("scheduled", { exact: true }).waitFor();
      await admin.call(deleteJob, { id: "fan" });
    });

    it("asks before an admin takes over the job of a user who was removed as stolen", async () => {
      const { browser, peer } = ui();
      const admin = clientWith(peer, peer.access.apiToken);
      const user = await addUser(peer, "mallory", ["admin"]);
      const job = { name: "miner", command: ["true"], schedule: { cron: "@yearly" } };
      await sendWith(peer, await logIn(peer, user))("POST", "jobs", job);
      await admin.call(removeUser, { id: user.id, password: peer.access.password, stolen: true });
      const { page } = await openAsAdmin(cleanup, browser, peer, { path: "/jobs/miner" });
      await page.getByText("Suspended: the job may be a thief's").waitFor();
      await page.getByRole("button", { name: "Resume" }).click();
      const dialog = page.getByRole("dialog", { name: "Take over miner" });
      await dialog.waitFor();
      await expectFits(page, "job-takeover");
      await expectAccessible(page, "the takeover of a job");
      await dialog.getByRole("button", { name: "Take over and resume" }).click();
      await page.getByText("scheduled", { exact: true }).waitFor();
      await admin.call(deleteJob, { id: "miner" });
    });
  });
}
