// Features: all

import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { getRootStatus, replaceRoot } from "@pi-controller/access/contract";
import { getRestore } from "@pi-controller/backups/contract";
import { createClient } from "@pi-controller/client";
import { getClock } from "@pi-controller/nodes/contract";
import { opensslVerify } from "@pi-controller/trust/certificates-testing";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { uncorrected } from "./corrected.ts";
import { type DataStep, latestRelease, recording, releases } from "./releases.ts";
import type { Player } from "./session.ts";
import { startFor } from "./stored-data.ts";

const CLAIMS = [
  ["the data opens two years later without a login, with everything still valid", "found"],
  ["the data directory still has its history, runs and alerts an hour later", "recent"],
  ["the backup restores two years later", "restored"],
] as const;
/** As in the recordings. */
const ADMIN_PASSWORD = "correct-horse-battery";
const WITH_UNCONSTRAINED_ROOT = ["5d809ce", "e8588053", "ca314f6b"];
const isSkipped = skipWithout(capabilities.fakeTime) || skipWithout(capabilities.mounts);

function clientOf(player: Player) {
  const credentials = { bearer: player.names.get("program") ?? "" };
  return createClient({ baseUrl: player.peer().url, credentials });
}

/** The data is from another boot, so the peer first waits for the time. Until then it refuses to restore history. */
async function untilTimeIsKnown(player: Player) {
  const client = clientOf(player);
  await expect.poll(() => client.call(getClock, {})).toMatchObject({ source: expect.any(String) });
}

/** The steps that a restore of the recorded backups may leave, each with the reason that it must give. */
const LEFT: Readonly<Record<string, RegExp>> = {
  "jobs/report": /secrets were not saved.*API_KEY/,
  // The tests' peers listen only on loopback.
  "firewall/roof": /reached through a proxy/,
  // It is in the recorder's network.
  "mesh-address/198.51.100.50": /must be in one of this node's networks/,
  // Its cluster is restored by later requests.
  "deployments/hello": /No node of lab/,
};

async function expectRestoreToEnd(player: Player, commit: string) {
  const status = () => clientOf(player).call(getRestore, {});
  await expect.poll(status).not.toMatchObject({ state: "running" });
  const { remaining, remarks } = await status();
  const isCalledOld = remarks.some((remark) => remark.includes("from version 0.3.0 or earlier"));
  expect(isCalledOld).toBe(commit !== latestRelease.commit);
  expect(remaining.filter(({ id, problem }) => !LEFT[id]?.test(problem ?? ""))).toEqual([]);
}

describe.skipIf(isSkipped).each(releases)("data stored by $commit", ({ commit }) => {
  const recorded = recording("data.json", { commit });
  const cleanup = new Cleanup();
  afterEach(() => cleanup.run());

  it.each(CLAIMS.filter(([, occasion]) => occasion in recorded))("%s", async (_claim, occasion) => {
    const player = await startFor(cleanup, { ...recorded, commit }, occasion);
    if (occasion === "recent") await untilTimeIsKnown(player);
    const differences = await player.differences((recorded[occasion] ?? []).map(withoutBootLevels));
    expect(uncorrected(differences)).toEqual([]);
    for (const { dataDirectory } of player.peers)
      expect(globSync("**/*.damaged-*", { cwd: dataDirectory })).toEqual([]);
    if (occasion === "restored") await expectRestoreToEnd(player, commit);
  });

  if (!WITH_UNCONSTRAINED_ROOT.includes(commit)) return;

  it("serves the release's root certificate until an admin replaces it", async () => {
    const player = await startFor(cleanup, { ...recorded, commit }, "found");
    const { url } = player.peer();
    const client = clientOf(player);
    const servedRoot = async () => (await fetch(`${url}/root.pem`)).text();
    const verifyWith = async (root: string) => {
      const peerTimeMs = Date.parse((await fetch(`${url}/healthz`)).headers.get("date") ?? "");
      const request = ["s_client", "-showcerts", "-connect", new URL(url).host];
      return opensslVerify(
        execFileSync("openssl", request, { encoding: "utf8", stdio: "pipe" }),
        root,
        peerTimeMs,
      );
    };
    const released = await servedRoot();
    expect(await client.call(getRootStatus, {})).toMatchObject({
      advice: "unconstrained",
      replacement: null,
    });
    expect(await verifyWith(released)).toBe("OK");

    expect(await client.call(replaceRoot, { password: ADMIN_PASSWORD })).toMatchObject({
      isConstrained: true,
    });
    const replaced = await servedRoot();
    await expect.poll(() => verifyWith(replaced)).toBe("OK");
    expect(await verifyWith(released)).toBe("OK");
  });
});

/** Boot levels now follow from the devices, so backups have no part for them. */
function withoutBootLevels(step: DataStep): DataStep {
  if (!("ask" in step) || step.ask !== "GET /api/v2/backups") return step;
  const body = step.answer?.body as { readonly parts?: readonly { readonly name: string }[] } | undefined;
  if (step.answer === undefined || body?.parts === undefined) return step;
  const parts = body.parts.filter(({ name }) => name !== "boot-levels");
  return { ...step, answer: { ...step.answer, body: { ...body, parts } } };
}
