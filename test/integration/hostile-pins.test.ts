// A member that runs other software than ours, as owner of pins and as one who asks for those of others.
// Features: pins

import { readFileSync } from "node:fs";
import { Membership, openGater } from "@pi-controller/mesh";
import { silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { selfReportSigner } from "@pi-controller/trust";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { CALL_METHOD } from "../../packages/core/procedures/src/mesh/call-message.ts";
import { bearerOf, nodeOf, statusWith } from "../support/acts.ts";
import { forgeWriting } from "../support/forged-writing.ts";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, codeOf, drive, levelOf, reserveOutput, tokenOf } from "../support/pins.ts";
import { copyCard, Rogue, readCard } from "../support/stolen-card.ts";
import { STRANGER_TIMEOUT_MS } from "../support/strangers.ts";
import { waitFor } from "../support/wait.ts";

/** Allows about 40 kB for each of 2,000 requests, because garbage is not collected immediately. */
const MAX_GROWTH_BYTES = 80 * 1024 * 1024;
const cleanup = new Cleanup();
let first: PeerProcess;
let second: PeerProcess;
let secondNode: NodeId;
let rogue: Rogue;
let rogueNode: NodeId;
/** The rogue's response to the next requests for its pins. */
let answer: () => Uint8Array = () => encoded(null);
/** The requests that it has received. */
const heard: { readonly evidence: string; readonly procedure: string }[] = [];

function encoded(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

beforeAll(async () => {
  const [one, other, victim] = await startMesh(cleanup, 3);
  [first, second] = [one, other];
  secondNode = await nodeOf(second);
  await victim.kill("SIGKILL");
  const card = await readCard(cleanup, copyCard(cleanup, victim));
  rogueNode = card.node;
  rogue = await Rogue.start(cleanup, card, [
    { node: await nodeOf(first), address: first.meshAddress },
    { node: secondNode, address: second.meshAddress },
  ]);
  const { network, gossip } = rogue.stranger;
  network.handle(CALL_METHOD, async ({ payload }) => {
    heard.push(JSON.parse(new TextDecoder().decode(payload)) as (typeof heard)[number]);
    return answer();
  });
  const membership = new Membership(
    {
      network,
      gossip,
      gater: openGater,
      signer: selfReportSigner(card.privateKey),
      clock: systemClock(),
      random: systemRandom(),
      logger: silentLogger,
    },
    { bootEpoch: 9_000_000_000 },
  );
  await membership.start();
  cleanup.add(() => membership.stop());
  await rogue.connect();
  await allSee([first, second], ["pi-c"], "alive");
});
afterAll(() => cleanup.run());

/** Resident memory of a process. */
function rssOf({ pid }: PeerProcess): number {
  const kilobytes = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  return Number(kilobytes) * 1024;
}

function pinCall(evidence: string, operation: string, given: object): Uint8Array {
  return encoded({
    procedure: `pin-owner.${operation}`,
    input: { ...given, node: secondNode },
    evidence,
    correlationId: "rogue-1",
    idempotencyKey: null,
    timeoutMs: STRANGER_TIMEOUT_MS,
  });
}

/** Asks another node's owner as the rogue does. */
function call(evidence: string, operation: string, given: object): Promise<unknown> {
  return rogue.stranger.network
    .request(secondNode, CALL_METHOD, pinCall(evidence, operation, given), { timeoutMs: STRANGER_TIMEOUT_MS })
    .then((bytes) => JSON.parse(new TextDecoder().decode(bytes)) as unknown);
}

describe("a hostile owner", () => {
  it("cannot use a requester's evidence for anything but its own pins", async () => {
    heard.length = 0;
    expect(await codeOf(reserveOutput(clientOf(first), rogueNode, "GPIO18"))).toBe("UNAVAILABLE");
    const evidence = heard.find(({ procedure }) => procedure === "pin-owner.reserve")?.evidence ?? "";
    expect(evidence.split(".")).toHaveLength(3);
    // It works neither at an API, nor on other nodes' pins or audit logs.
    for (const peer of [first, second]) expect(await statusWith(peer, bearerOf(evidence))).toBe(401);
    const request = { resource: "GPIO18", mode: { kind: "output" }, namespace: "default" };
    expect(await codeOf(call(evidence, "reserve", { request }))).toBe("UNAUTHENTICATED");
    const query = encoded({
      procedure: "audit.list",
      input: { node: secondNode },
      evidence,
      correlationId: "",
      idempotencyKey: null,
      timeoutMs: STRANGER_TIMEOUT_MS,
    });
    const audit = rogue.stranger.network.request(secondNode, CALL_METHOD, query, {
      timeoutMs: STRANGER_TIMEOUT_MS,
    });
    expect(await codeOf(audit)).toBe("UNAUTHENTICATED");
  });

  it("is ignored if its response is about another node's pin, too large or malformed", async () => {
    const client = clientOf(first);
    const pump = await reserveOutput(client, secondNode, "GPIO22", { ttlMs: null });
    const { node: _, nodeName: __, gpio, position, remainingMs, observed, pending: ___, ...record } = pump;
    const stolen = { gpio, position, remainingMs, observed: observed.value, asOf: observed.asOf };
    const lies: readonly Uint8Array[] = [
      encoded({ ...stolen, record: { ...record, requestKey: null } }),
      encoded({ record: "x".repeat(3 * 1024 * 1024) }),
      encoded([]),
      new TextEncoder().encode("no JSON"),
      new Uint8Array(1_000),
    ];
    for (const lie of lies) {
      answer = () => lie;
      expect(await codeOf(reserveOutput(client, rogueNode, "GPIO18"))).toBe("UNAVAILABLE");
    }
    await drive(client, pump, "high");
    const { items } = await client.gpio.list();
    expect(items.map(({ node, resource }) => [node, resource])).toEqual([[secondNode, "GPIO22"]]);
    await client.gpio.release(pump.id, { token: tokenOf(pump) });
  });
});

describe("a hostile requester", () => {
  it("cannot forge requests, starve other requesters or exhaust memory", async () => {
    const client = clientOf(second);
    const pump = await reserveOutput(client, secondNode, "GPIO23", { ttlMs: null });
    const { network } = rogue.stranger;
    const garbage = [
      encoded({}),
      encoded([]),
      new Uint8Array(70_000),
      new Uint8Array(5_000_000),
      pinCall("a.b.c", "write", { writes: [] }),
      pinCall("a.b.c", "write", {
        writes: [{ id: pump.id, token: tokenOf(pump), value: { level: "high" } }],
      }),
    ];
    const codes = new Set<string>();
    for (let round = 0; round < 40; round++) {
      const refused = await Promise.all(
        garbage
          .slice(0, round % 10 === 0 ? garbage.length : 3)
          .map((payload) =>
            codeOf(network.request(secondNode, CALL_METHOD, payload, { timeoutMs: STRANGER_TIMEOUT_MS })),
          ),
      );
      for (const code of refused) codes.add(code ?? "done");
    }
    expect([...codes].toSorted()).toEqual(["INVALID_ARGUMENT", "UNAUTHENTICATED"]);
    const before = rssOf(second);
    const flood = Promise.allSettled(
      Array.from({ length: 2_000 }, () =>
        network.request(secondNode, CALL_METHOD, garbage[4] ?? encoded({}), { timeoutMs: 5_000 }),
      ),
    );
    expect((await drive(client, pump, "high")).observed.value?.level).toBe("high");
    await flood;
    expect(rssOf(second) - before).toBeLessThan(MAX_GROWTH_BYTES);
    // Its bad evidence counts only against it; other nodes' users are still served.
    const far = await reserveOutput(clientOf(first), secondNode, "GPIO24");
    expect(far.state).toBe("granted");
  });
});

describe("a node that is sent a forged newer copy of its own document", () => {
  let victim: PeerProcess;
  let victimNode: NodeId;

  beforeAll(async () => {
    const [one, other] = await startMesh(cleanup, 2);
    victim = one;
    victimNode = await nodeOf(victim);
    const client = clientOf(victim);
    // So that the other node has the document that the forgery extends.
    const first = await reserveOutput(client, victimNode, "GPIO4", { ttlMs: null });
    const isKnown = async () => (await clientOf(other).gpio.get(first.id)).id === first.id;
    await waitFor("the other one knows of the grant", isKnown);
    await other.kill("SIGKILL");
    const directory = copyCard(cleanup, other);
    const {
      node,
      nodeName: _,
      gpio: __,
      position: ___,
      remainingMs: ____,
      observed: _____,
      ...record
    } = first;
    const forged = (ulid: string, changes: object) => {
      const id = `${first.id.slice(0, 9)}${ulid}`;
      const mode = { kind: "output", activeLow: false, drive: "push-pull", initial: "high" };
      const value = { ...record, requestKey: null, resource: "GPIO18", mode, ...changes, id };
      return { collection: "gpio-reservations", id, value };
    };
    const stop = { id: "forged", cause: "user", by: "admin", reason: "", since: new Date().toISOString() };
    await forgeWriting(directory, node, [
      forged("01K0000000FFFFFFFFFFFFFFFF", {}),
      forged(`7${"Z".repeat(25)}`, { resource: "GPIO19", token: "999999999999999.999999999999999" }),
      { collection: "gpio-stops", id: stop.id, value: stop },
      // The id of an existing grant, with a different pin.
      {
        collection: "gpio-reservations",
        id: first.id,
        value: { ...record, requestKey: null, resource: "GPIO20" },
      },
    ]);
    const card = await readCard(cleanup, directory);
    await Rogue.start(cleanup, card, [{ node: victimNode, address: victim.meshAddress }]);
  });

  it("replaces the forged copy, and drives nothing that it did not write itself", async () => {
    await waitFor("the forged copy is replaced", () => victim.log.includes("Replaced a forged copy"));
    const client = clientOf(victim);
    const { items } = await client.gpio.list();
    expect(items.map(({ resource }) => resource)).toEqual(["GPIO4"]);
    // Neither a stop, nor a token or id that is too high, stops it from working.
    const pump = await reserveOutput(client, victimNode, "GPIO18");
    expect(await levelOf(client, pump)).toBe("low");
    await drive(client, pump, "high");
    expect(await levelOf(client, pump)).toBe("high");
    expect(tokenOf(pump)).toMatch(/^\d{10}\.\d{1,3}$/);
    expect(await client.gpio.stops()).toMatchObject({ mesh: [], nodes: [] });
  });
});
