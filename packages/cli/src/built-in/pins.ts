import type { Client } from "@pi-controller/client";
import type { GpioView } from "@pi-controller/pins/contract";
import { getReservation, releasePin, writePin } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import { withMesh } from "../connection/connect.ts";
import { MeshNames } from "../names/mesh-names.ts";
import { isPinOfNode, Reservations } from "../names/reservations.ts";
import { valueText } from "../output/pin-tables.ts";
import { plainText } from "../output/plain-text.ts";
import type { Environment } from "../terminal.ts";
import { UsageError } from "../usage-error.ts";
import { type BuiltIn, contextFlag, outputFlag, printAs, readArguments } from "./definition.ts";

const flags = { output: outputFlag, context: contextFlag } as const;

/** Frees the pin if `pictl` is killed before it can release it. */
const READ_LEASE_MS = 10_000;

interface Pin {
  /** `NODE/PIN`, or the name or id of a reservation. */
  readonly text: string;
  readonly client: Client;
  readonly names: MeshNames;
  readonly reservations: Reservations;
}

export const readPinCommand: BuiltIn = {
  summary: "Print the level of a pin",
  description: "A pin that nobody holds is reserved as an input for a moment, and is an input afterwards.",
  usage: "NODE PIN",
  flags,
  example: "kitchen GPIO23",
  complete: (values, words) => values.pins(words),
  run: (args, environment) => printPin(args, environment, read),
};

export const togglePinCommand: BuiltIn = {
  summary: "Switch an output from low to high or back, and print its new level",
  description: "A pin that nobody holds is reserved and set high.",
  usage: "NODE PIN",
  flags,
  example: "kitchen GPIO17",
  complete: (values, words) => values.pins(words),
  run: (args, environment) => printPin(args, environment, toggle),
};

async function read({ client, names, reservations, text }: Pin): Promise<GpioView> {
  const [, name, resource] = /^(.+)\/([^/]+)$/.exec(text) ?? [];
  if (name === undefined || resource === undefined) {
    return client.call(getReservation, { id: (await reservations.find(text)).id });
  }
  const node = await names.id("node", name);
  const [held] = (await client.gpio.list({ node, resource, state: "granted" })).items;
  if (held !== undefined) return client.call(getReservation, { id: held.id });
  const { id, token } = await client.gpio.reserve({
    node,
    resource,
    mode: { kind: "input" },
    ttlMs: READ_LEASE_MS,
    purpose: "pictl",
  });
  try {
    return await client.call(getReservation, { id });
  } finally {
    await client.call(releasePin, token === null ? { id } : { id, token });
  }
}

async function toggle({ client, reservations, text }: Pin): Promise<GpioView> {
  const { id } = await reservations.find(text, { level: "high" });
  const view = await client.call(getReservation, { id });
  const level = view.observed.value?.level;
  if (view.mode.kind !== "output" || view.token === null) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${view.resource} of ${view.nodeName} is not held as an output`,
    );
  }
  if (level === undefined) throw unknownLevel(view);
  return client.call(writePin, {
    id,
    token: view.token,
    value: { level: level === "high" ? "low" : "high" },
  });
}

function printPin(
  args: readonly string[],
  { env, terminal }: Environment,
  act: (pin: Pin) => Promise<GpioView>,
): Promise<void> {
  const { values, words } = readArguments(args, flags, 2);
  if (words.length !== 1 && !isPinOfNode(words))
    throw new UsageError("Give a node and its pin, such as kitchen GPIO17");
  return withMesh(env, values.context, async (client) => {
    const names = new MeshNames(async () => client);
    const reservations = new Reservations({
      connected: async () => ({ client, userName: "" }),
      names,
      terminal,
    });
    const view = await act({ text: words.join("/"), client, names, reservations });
    const { node, nodeName, observed, resource } = view;
    if (observed.value === null) throw unknownLevel(view);
    const text = `${plainText(valueText(observed.value) ?? "unknown")}\n`;
    await printAs(values.output, { data: { node, nodeName, resource, ...observed.value }, text }, terminal);
    if ((await names.simulated([node])).length > 0)
      terminal.note(`Simulated, not real hardware: ${plainText(nodeName)}\n`);
  });
}

function unknownLevel({ nodeName, resource }: GpioView): MeshError {
  return new MeshError(
    "UNAVAILABLE",
    `The level of ${resource} is unknown, because ${nodeName} does not answer`,
  );
}
