import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import { nodeOf } from "../../support/acts.ts";
import { HOUSE_DEVICES } from "../../support/house-devices.ts";
import { startMesh } from "../../support/meshes.ts";
import type { Cleanup, PeerProcess } from "../../support/peer-process.ts";
import { clientOf, drive, reserveInput, reserveOutput, simulate } from "../../support/pins.ts";
import { setSensors } from "../../support/sensors.ts";
import { waitFor } from "../../support/wait.ts";

/** The devices of this room are on the node that does not serve the page. */
const REMOTE_ROOM = "Gewächshaus";
/** One of them, and a spare input that is wired to its pin. */
const PUMP = { displayName: "Zisternenpumpe", gpio: 19, probe: 27 };
/** A spare output and its probe, for comparing clocks. */
const SPARE = { gpio: 22, probe: 23 };
const CALIBRATION_EDGES = 40;
const WARM_UP_TAPS = 4;
/** How long the finger is down, and up. */
const FINGER_MS = 100;

export interface House {
  readonly server: PeerProcess;
  /** Resolves to the time of the pump's next edge, on this process's `performance.now()`. */
  readonly nextPumpEdge: () => Promise<number>;
}

/** Starts a mesh of two with twenty devices. */
export async function startHouse(cleanup: Cleanup): Promise<House> {
  const [server, remote] = await startMesh(cleanup, 2);
  for (const peer of [server, remote]) setSensors(peer, "bme280 temperature=19");
  simulate(
    remote,
    [PUMP, SPARE].map(({ gpio, probe }) => `wire GPIO${gpio} GPIO${probe}`),
  );
  for (const [room, devices] of Object.entries(HOUSE_DEVICES)) {
    const peer = room === REMOTE_ROOM ? remote : server;
    const node = await nodeOf(peer);
    for (const [name, displayName, settings] of devices) {
      await addDevice(peer, { node, name, displayName, room, ...settings });
    }
  }
  return { server, nextPumpEdge: await watchPump(cleanup, remote) };
}

/** Adds virtual switches, ten to a room, until the house has that many devices. */
export async function growHouse({ server }: House, total: number): Promise<void> {
  const node = await nodeOf(server);
  for (let index = Object.values(HOUSE_DEVICES).flat().length; index < total; index++) {
    const names = {
      name: `lamp-${index}`,
      displayName: `Lampe ${index}`,
      room: `Zimmer ${Math.floor(index / 10)}`,
    };
    await addDevice(server, { node, ...names, kind: "switch", class: "light", virtual: true });
  }
}

async function addDevice(peer: PeerProcess, device: Readonly<Record<string, unknown>>): Promise<void> {
  await waitFor("the node's rate limit allows another device", async () => {
    const { body, status } = await peer.send("POST", "/api/v2/devices", device);
    if (status !== 201 && status !== 429)
      throw new Error(`Could not add ${JSON.stringify(device)}: ${JSON.stringify(body)}`);
    return status === 201;
  });
}

async function watchPump(cleanup: Cleanup, peer: PeerProcess): Promise<House["nextPumpEdge"]> {
  const [client, node] = [clientOf(peer), await nodeOf(peer)];
  for (const { probe } of [PUMP, SPARE]) await reserveInput(client, node, `GPIO${probe}`);
  const edges = new EventEmitter<Record<string, [boardMs: number]>>();
  const stream = client.gpio.follow(
    { node },
    {
      onChanges(changes) {
        for (const { gpio, kernelTimestampNs } of changes) {
          if (kernelTimestampNs !== null) edges.emit(String(gpio), Number(kernelTimestampNs) / 1e6);
        }
      },
    },
  );
  cleanup.add(() => stream.close());
  await waitFor("the stream of edges is live", () => stream.status.state === "live");
  const nextEdge = async (gpio: number) =>
    (await once(edges, String(gpio), { signal: AbortSignal.timeout(30_000) }))[0] as number;

  // The board's clock starts with its process. A write is answered after its edge, so this offset errs against us.
  const spare = await reserveOutput(client, node, `GPIO${SPARE.gpio}`, { ttlMs: null, keep: false });
  let offsetMs = Number.POSITIVE_INFINITY;
  for (let edge = 0; edge < CALIBRATION_EDGES; edge++) {
    const [boardMs, answeredMs] = await Promise.all([
      nextEdge(SPARE.probe),
      drive(client, spare, edge % 2 === 0 ? "high" : "low").then(() => performance.now()),
    ]);
    offsetMs = Math.min(offsetMs, answeredMs - boardMs);
  }
  return async () => (await nextEdge(PUMP.probe)) + offsetMs;
}

/** @returns for each tap on the pump's switch, the ms from lifting the finger until the pin changes */
export async function timeTaps({ nextPumpEdge }: House, page: Page, count: number): Promise<number[]> {
  const input = await page.context().newCDPSession(page);
  await page.locator("[data-loading]").first().waitFor({ state: "detached" });
  const times: number[] = [];
  for (let tap = 0; tap < WARM_UP_TAPS + count; tap++) {
    const toggle = page.getByRole("switch", { name: PUMP.displayName, checked: tap % 2 === 1 });
    await toggle.scrollIntoViewIfNeeded();
    await sleep(FINGER_MS);
    const box = await toggle.boundingBox();
    if (box === null) throw new Error("The pump's switch is not visible");
    const touchPoints = [{ x: box.x + box.width / 2, y: box.y + box.height / 2 }];
    await input.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints });
    await sleep(FINGER_MS);
    const liftedMs = performance.now();
    const [edgeMs] = await Promise.all([
      nextPumpEdge(),
      input.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] }),
    ]);
    times.push(edgeMs - liftedMs);
  }
  return times.slice(WARM_UP_TAPS);
}
