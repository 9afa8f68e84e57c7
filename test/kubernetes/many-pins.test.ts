import { readFileSync } from "node:fs";
import { KubeClient, parseKubeconfig } from "@pi-controller/kube";
import { afterAll, describe, expect, it } from "vitest";
import { runtimeEnvironment, runtimeFlags } from "../../scripts/build.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { startKubeMesh } from "../support/kube-mesh.ts";
import { freePinsOf, GPIO_PINS, reserveAtOnce } from "../support/many-pins.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { PinObjects } from "../support/pin-objects.ts";
import { clientOf } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const PINS = 100;
/** Seventeen pins of each are free of buses. */
const NODES = 6;
/** What else the machine does counts as well: how long it took is printed. */
const WITHIN_MS = 60_000;
/** Kubernetes puts the events of nodes into this namespace too. */
const EVENTS = "/api/v1/namespaces/default/events?fieldSelector=involvedObject.kind=GPIOPin";

interface PinList {
  readonly metadata: { readonly resourceVersion: string };
}

/** In MB. */
function memoryOf({ pid }: PeerProcess): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1_024;
}

describe.skipIf(skipWithout(capabilities.kubernetes))("a hundred pins of Kubernetes at once", () => {
  it("are reserved with four requests each, and little memory", async () => {
    // Without the launcher's settings, V8 may grow its young generation by tens of MB at any time.
    const asLaunched = { ...runtimeEnvironment, NODE_OPTIONS: runtimeFlags.join(" ") };
    const mesh = await startKubeMesh(cleanup, NODES, { servers: 1, env: [asLaunched] });
    const [leader] = mesh.peers as readonly [PeerProcess];
    const list = async () => JSON.parse(await mesh.kubectl(["get", "--raw", GPIO_PINS])) as PinList;
    await new PinObjects(mesh, leader).installed();
    const free = await freePinsOf(leader);
    expect(free.length * NODES).toBeGreaterThanOrEqual(PINS);
    const idleMb = memoryOf(leader);
    const { resourceVersion } = (await list()).metadata;
    const kube = new KubeClient(parseKubeconfig(mesh.kubeconfig()));
    cleanup.add(async () => kube.close());
    const ending = new AbortController();
    cleanup.add(async () => ending.abort());
    let changes = 0;
    const count = ({ type }: { readonly type: string }) => {
      if (type === "MODIFIED") changes++;
    };
    const watching = kube.watch(
      `${GPIO_PINS}?watch=true&resourceVersion=${resourceVersion}`,
      count,
      ending.signal,
    );

    const tookMs = await reserveAtOnce(kube, PINS, { free, withinMs: WITHIN_MS });
    // The leader learns of the other nodes' reservations by gossip.
    const countHeld = async () => {
      const { items } = await clientOf(leader).gpio.list({ limit: 500 });
      return new Set(items.map(({ node, resource }) => `${node} ${resource}`)).size;
    };
    await expect.poll(countHeld, { timeout: WITHIN_MS, interval: 500 }).toBe(PINS);
    const told = () => kube.get<{ readonly items: readonly object[] }>(EVENTS);
    const events = await waitFor(
      "people were told of all",
      async () => {
        const { items } = await told();
        return items.length >= PINS && items.length;
      },
      { withinMs: WITHIN_MS },
    );
    ending.abort();
    await watching;
    const moreMb = Math.round(memoryOf(leader) - idleMb);
    console.log(`${tookMs} ms; ${changes} changes of objects and ${events} events; ${moreMb} MB more`);
    // The node in the status, the finalizer, the result in the status, and one event.
    expect(changes + events).toBeLessThanOrEqual(4 * PINS);
    expect(moreMb).toBeLessThan(40);
  }, 600_000);
});
