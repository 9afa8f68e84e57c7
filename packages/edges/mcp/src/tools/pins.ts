import {
  getReservation,
  listReservations,
  listStops,
  reservePin,
  type StopList,
  stopAllPins,
  stopPins,
  unprotectedDeviceText,
} from "@pi-controller/pins/contract";
import * as z from "zod";
import { type Mesh, optional } from "../mesh.ts";
import { tool } from "../tool.ts";
import { findNode, nodeField } from "./nodes.ts";
import { findPin, labelledPins, pinSummary, pinText, visibleNodes } from "./pin-names.ts";
import { planPin } from "./pin-plan.ts";

const pinField = z.string().min(1).max(63).describe("A name such as fan, or with node, a pin such as GPIO17");

export const readPins = tool({
  name: "read_pins",
  description:
    "Read a GPIO pin. Without pin, list the reserved and named pins of a node or of the whole mesh.",
  input: z.strictObject({ node: nodeField.optional(), pin: pinField.optional() }),
  needs: [listReservations],
  async read({ node, pin: text }, mesh) {
    if (text === undefined) return listPins(mesh, node);
    const { held, ...pin } = await findPin(mesh, text, node);
    if (held === undefined) {
      const hint =
        "Nobody holds this pin, so it has no reading. set_pin with the value input reserves and reads it.";
      return { node: pin.nodeName, pin: pin.resource, mode: "free", hint };
    }
    // A list does not wait for a slow node.
    return pinSummary(
      held.observed.status === "current" ? held : await mesh.call(getReservation, { id: held.id }),
    );
  },
});

export const setPin = tool({
  name: "set_pin",
  description:
    "Drive a GPIO pin, such as a fan, relay or LED, for a limited time. It then goes to its safe state; call again to " +
    "extend. Needs confirmation.",
  input: z.strictObject({
    node: nodeField.optional(),
    pin: pinField,
    value: z.enum(["high", "low", "pwm", "input", "release"]).describe("release makes it safe now"),
    dutyCycle: z.number().min(0).max(1).optional().describe("For pwm"),
    frequencyHz: z.number().positive().optional().describe("For pwm; default 100"),
    seconds: z.int().min(1).max(3_600).default(300).describe("Length of the lease"),
  }),
  needs: [reservePin],
  turnsOff: ({ dutyCycle, value }) => value === "low" || value === "release" || dutyCycle === 0,
  async plan({ node, pin, ...request }, mesh) {
    const found = await findPin(mesh, pin, node);
    const isStopped = found.held?.observed.value?.stopped === true && (await hasStop(mesh, found.node));
    return planPin({ ...found, isStopped }, request, mesh.userName);
  },
});

/** A pin stays marked as stopped after the stop is cleared. Without the right to list stops, the stop is assumed to last. */
async function hasStop(mesh: Mesh, node: string): Promise<boolean> {
  const stops = await optional(mesh, "emergencyStops", listStops, () => mesh.call(listStops, {}));
  return stops === undefined || stops.mesh.length > 0 || stops.nodes.some((each) => each.node === node);
}

export const stopOutputs = tool({
  name: "stop_outputs",
  description:
    "Emergency stop: put all outputs of a node, or of the whole mesh, into their safe state. Only the user can clear it. " +
    "Needs confirmation.",
  input: z.strictObject({ node: nodeField.optional(), reason: z.string().max(200) }),
  needs: [stopPins],
  turnsOff: () => true,
  async plan({ node: text, reason }, planning) {
    const node = text === undefined ? undefined : await findNode(planning, text);
    return {
      title: `Stop all outputs of ${node?.name ?? "all nodes"}`,
      details: ["They stay in their safe state until you clear the stop.", `Reason: ${reason}`],
      async apply(mesh) {
        const stops = await (node === undefined
          ? mesh.call(stopAllPins, { reason })
          : mesh.call(stopPins, { id: node.id, reason }));
        const devices = stops.unprotected.map(unprotectedDeviceText);
        return {
          summary: stops.summary,
          emergencyStops: stopsSummary(stops),
          unconfirmedNodes: stops.unconfirmed,
          ...(devices.length > 0 && { devicesThatMayStillBeOn: devices }),
        };
      },
    };
  },
});

export function stopsSummary({ mesh, nodes }: StopList): object[] {
  return [{ nodeName: "all nodes", stops: mesh }, ...nodes].flatMap(({ nodeName, stops }) =>
    stops.map(({ by, cause, reason, since }) => ({ node: nodeName, cause, by, reason, since })),
  );
}

async function listPins(mesh: Mesh, nodeText: string | undefined): Promise<object> {
  const node = nodeText === undefined ? undefined : await findNode(mesh, nodeText);
  const { items, total } = await mesh.call(listReservations, { node: node?.id });
  if (total > items.length) mesh.omitted.push(`reserved: ${total - items.length} more; give a node`);
  const nodes = node === undefined ? await visibleNodes(mesh) : [node];
  return { reserved: items.map(pinSummary), named: labelledPins(nodes).map(pinText) };
}
