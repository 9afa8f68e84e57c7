// One peer on a simulated board has two contacts and two switches. A rule links one pair, and Home Assistant the other.
// Spare inputs are wired to each contact and switch, so both ends are timed by the board's own edge timestamps.
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "@pi-controller/client";
import { createDevice } from "@pi-controller/devices/contract";
import { setMqtt } from "@pi-controller/mqtt/contract";
import { createRule } from "@pi-controller/rules/contract";
import { nodeOf } from "../../support/acts.ts";
import { HomeAssistant } from "../../support/home-assistant.ts";
import { enrolMesh } from "../../support/meshes.ts";
import { BROKER, Mosquitto } from "../../support/mosquitto.ts";
import { type Cleanup, fetchJson } from "../../support/peer-process.ts";
import { clientOf, drive, reserveInput, reserveOutput, simulate } from "../../support/pins.ts";
import { waitFor } from "../../support/wait.ts";

/** The GPIOs of a contact and its switch. `driver` makes the edges, and the probes see them. */
interface Circuit {
  readonly name: string;
  readonly driver: number;
  readonly contact: number;
  readonly contactProbe: number;
  readonly output: number;
  readonly outputProbe: number;
}

const RULE: Circuit = { name: "rule", driver: 4, contact: 5, contactProbe: 6, output: 16, outputProbe: 17 };
const HASS: Circuit = {
  name: "hass",
  driver: 22,
  contact: 23,
  contactProbe: 24,
  output: 25,
  outputProbe: 26,
};
const WARM_UP_EDGES = 50;
/** Lets both programs finish the previous edge, and stays below the limits on requests and commands. */
const PAUSE_MS = 25;
const EDGE_TIMEOUT_MS = 30_000;

export interface Reactions {
  readonly ruleMs: readonly number[];
  readonly homeAssistantMs: readonly number[];
}

/** Alternates between the two, so that both see the same load. Call it only in a network namespace without a way out. */
export async function measureReactions(cleanup: Cleanup, edges: number): Promise<Reactions> {
  const here = { wrapper: [], fetchJson };
  const broker = new Mosquitto(cleanup, here);
  await broker.run();
  const homeAssistant = new HomeAssistant(cleanup, here, { automation: automations() });
  const [[peer]] = await Promise.all([enrolMesh(cleanup, 1, { meshName: "bench" }), homeAssistant.setUp()]);
  if (peer === undefined) throw new Error("The peer did not start");
  const [client, node] = [clientOf(peer), await nodeOf(peer)];
  simulate(peer, [RULE, HASS].flatMap(wires));
  const timeRule = await buildCircuit(cleanup, client, node, RULE);
  const timeHomeAssistant = await buildCircuit(cleanup, client, node, HASS);
  for (const value of ["on", "off"] as const) {
    await client.call(createRule, {
      name: `follow-${value}`,
      when: { type: "change", device: "rule-contact", to: value },
      actions: [{ type: "set", device: "rule-switch", value }],
    });
  }
  const { password: brokerPassword, plainPort, userName } = BROKER;
  await client.call(setMqtt, { url: `mqtt://127.0.0.1:${plainPort}`, userName, brokerPassword });
  await waitFor(
    "Home Assistant has the devices",
    async () => {
      const entities = await homeAssistant.entities();
      return (
        entities["binary_sensor.hass_contact"]?.state === "on" &&
        entities["switch.hass_switch"]?.state === "off"
      );
    },
    { withinMs: 120_000 },
  );

  const [ruleMs, homeAssistantMs]: [number[], number[]] = [[], []];
  for (let edge = 0; edge < WARM_UP_EDGES + edges; edge++) {
    const level = edge % 2 === 0 ? "high" : "low";
    ruleMs.push(await timeRule(level));
    homeAssistantMs.push(await timeHomeAssistant(level));
  }
  return { ruleMs: ruleMs.slice(WARM_UP_EDGES), homeAssistantMs: homeAssistantMs.slice(WARM_UP_EDGES) };
}

/** Home Assistant shows a closed contact as `off`. */
function automations(): readonly object[] {
  return Object.entries({ off: "switch.turn_on", on: "switch.turn_off" }).map(([to, action]) => ({
    mode: "queued",
    triggers: [{ trigger: "state", entity_id: "binary_sensor.hass_contact", to }],
    actions: [{ action, target: { entity_id: "switch.hass_switch" } }],
  }));
}

function wires({ contact, contactProbe, driver, output, outputProbe }: Circuit): string[] {
  return [
    `wire GPIO${driver} GPIO${contact}`,
    `wire GPIO${driver} GPIO${contactProbe}`,
    `wire GPIO${output} GPIO${outputProbe}`,
  ];
}

/** @returns a function that makes an edge at the contact, and returns the ms until the switch follows */
async function buildCircuit(cleanup: Cleanup, client: Client, node: string, circuit: Circuit) {
  const { contact, contactProbe, name, output, outputProbe } = circuit;
  const driver = await reserveOutput(client, node, `GPIO${circuit.driver}`, { ttlMs: null, keep: false });
  for (const probe of [contactProbe, outputProbe]) await reserveInput(client, node, `GPIO${probe}`);
  await client.call(createDevice, {
    name: `${name}-contact`,
    node,
    kind: "contact",
    gpio: contact,
    pull: "down",
    debounceMs: 0,
  });
  await client.call(createDevice, { name: `${name}-switch`, node, kind: "switch", gpio: output });
  const edges = new EventEmitter<Record<string, [timestampNs: bigint]>>();
  const stream = client.gpio.follow(
    { node },
    {
      onChanges(changes) {
        for (const { gpio, kernelTimestampNs, level } of changes) {
          if (kernelTimestampNs !== null) edges.emit(`${gpio} ${level}`, BigInt(kernelTimestampNs));
        }
      },
    },
  );
  cleanup.add(() => stream.close());
  await waitFor("the stream of edges is live", () => stream.status.state === "live", { withinMs: 30_000 });

  return async (level: "high" | "low"): Promise<number> => {
    const signal = AbortSignal.timeout(EDGE_TIMEOUT_MS);
    const edgeAt = (gpio: number) =>
      once(edges, `${gpio} ${level}`, { signal }).then(
        ([timestampNs]) => timestampNs as bigint,
        () => Promise.reject(new Error(`GPIO${gpio} of the ${name} circuit did not go ${level}`)),
      );
    const [causeNs, effectNs] = await Promise.all([
      edgeAt(contactProbe),
      edgeAt(outputProbe),
      drive(client, driver, level),
    ]);
    await sleep(PAUSE_MS);
    return Number(effectNs - causeNs) / 1e6;
  };
}
