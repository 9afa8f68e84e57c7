// Features: all

import type { Client } from "@pi-controller/client";
import { createDevice, getDevice, setDevice } from "@pi-controller/devices/contract";
import { listJobs, submitJob } from "@pi-controller/jobs/contract";
import { stopAllPins } from "@pi-controller/pins/contract";
import { createRule } from "@pi-controller/rules/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { logIn, makeJoinToken, nodeOf } from "../support/acts.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, simulate } from "../support/pins.ts";
import { SlowCard } from "../support/slow-card.ts";
import { waitFor } from "../support/wait.ts";

/** Longer than any test, so whatever waits for a sync fails by its timeout, however fast the machine is. */
const HUNG_MS = 3_600_000;
/** Their events fill the write-ahead log, which starts a checkpoint. */
const COMMANDS = 80;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let card: SlowCard;
let slow: PeerProcess;
let other: PeerProcess;
let client: Client;

const readingOf = async (name: string) =>
  Object.values((await client.call(getDevice, { name })).state.values ?? {})[0];

describe.skipIf(process.platform !== "linux")("a node whose card has stopped finishing syncs", () => {
  const confirmed: string[] = [];
  let writes: Promise<PromiseSettledResult<unknown>[]>;
  let levelWhileOff: unknown;

  beforeAll(async () => {
    card = SlowCard.create(cleanup);
    [slow, other] = await enrolMesh(cleanup, 2, { meshName: "home", env: [card.env] });
    client = clientOf(slow);
    const node = await nodeOf(slow);
    simulate(slow, ["wire GPIO17 GPIO27"]);
    await client.call(createDevice, { name: "lamp", node, kind: "switch", gpio: 22, afterRestart: "last" });
    await client.call(createDevice, { name: "bell", node, kind: "switch", gpio: 23 });
    await client.call(createDevice, { name: "pump", node, kind: "switch", gpio: 17, afterRestart: "last" });
    await client.call(createDevice, { name: "pump-pin", node, kind: "contact", gpio: 27, pull: "down" });
    await client.call(createRule, {
      name: "water",
      when: { type: "change", device: "lamp", to: "on" },
      actions: [{ type: "set", device: "pump", value: "on" }],
    });
    await waitFor("the pin has been read", async () => typeof (await readingOf("pump-pin")) === "number");
    levelWhileOff = await readingOf("pump-pin");

    card.delaySyncs(HUNG_MS);
    const placement = { kind: "nodes" as const, nodes: [node] };
    writes = Promise.allSettled([
      client.call(submitJob, { command: ["true"], placement }).then(() => confirmed.push("job")),
      logIn(slow, slow.access).then(() => confirmed.push("login")),
      makeJoinToken(slow).then(() => confirmed.push("token")),
    ]);
  });

  it("carries out and answers commands from another node", async () => {
    for (let index = 1; index <= COMMANDS; index++) {
      await clientOf(other).call(setDevice, { name: "bell", value: index % 2 === 0 ? "on" : "off" });
      // Reading the log commits its events.
      await slow.request("/api/v2/events?limit=1");
    }
    expect(await readingOf("bell")).toBe(1);
  });

  it("runs its rules", async () => {
    void client.call(setDevice, { name: "lamp", value: "on" }).catch(() => undefined);
    await expect.poll(() => readingOf("pump-pin")).not.toBe(levelWhileOff);
  });

  it.each([
    "audit",
    "devices",
    "devices/bell/history",
    "events",
    "pins",
    "jobs",
    "nodes",
    "rules",
    "sessions",
  ])("answers a request for %s", async (path) => {
    expect((await slow.request(`/api/v2/${path}`)).status).toBe(200);
  });

  it("serves the web UI, which needs a free thread in the pool", async () => {
    expect(await (await fetch(slow.url)).text()).toContain("<html");
  });

  it("switches its outputs off for an emergency stop", async () => {
    void client.call(stopAllPins, {}).catch(() => undefined);
    await expect.poll(() => readingOf("pump-pin")).toBe(levelWhileOff);
  });

  it("confirms logins, statements and jobs only once the card has them", async () => {
    expect(confirmed).toEqual([]);
    card.delaySyncs(0);
    // On a busy machine, their deadlines have passed by now.
    const failures = (await writes).filter((write) => write.status === "rejected");
    for (const { reason } of failures) expect(String(reason)).toMatch(/timed out|timeout/i);
    await expect
      .poll(async () => (await client.call(listJobs, {})).items)
      .toMatchObject([{ state: "succeeded" }]);
  });

  it("has made no sync on its main thread, from its set-up to its exit", async () => {
    expect(await slow.kill("SIGTERM")).toBe(0);
    expect(card.mainThreadSyncs()).toEqual([]);
    for (const name of ["audit", "events", "jobs", "sessions", "trust"]) {
      expect(card.backgroundSyncs()).toContainEqual(expect.stringContaining(`/${name}.db`));
    }
  });
});
