import { refusal } from "@pi-controller/feature/testing";
import { DEVICE_HOLDER } from "@pi-controller/hardware/schemas";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import type { PinOwner } from "../ports.ts";
import { probe, recordOf } from "../testing/samples.ts";
import { Reservations } from "./reservations.ts";

const relay = recordOf({ kind: "switch", gpio: 17 }, { resource: "GPIO17" });
const devices = { userId: null, userName: DEVICE_HOLDER };

/** Stands on an owner that gives answers which a simulated board does not. */
function reservationsOn(answers: Partial<Record<keyof PinOwner, () => Promise<unknown>>>): Reservations {
  const observe = () => () => {};
  const pins = {
    owner: async () => ({ list: async () => [], reserve: async () => ({ record: { id: "1" } }), ...answers }),
    outputs: async () => ({ observeTrips: observe }),
    changes: () => ({ cursor: () => "", observe }),
    observe,
  };
  return new Reservations({ clock: new VirtualClock(), pins } as never);
}

const withGpio17Of = (holder: object, name: string) =>
  reservationsOn({ list: async () => [{ record: { resource: "GPIO17", holder, name } }] });

it.each([
  ["UNAVAILABLE", null, "Refused"],
  ["FAILED_PRECONDITION", "Stuck", "Stuck"],
])("does not call a pin safe after %s, with the fault %s", async (code, fault, text) => {
  const pin = await reservationsOn({
    write: async () => [{ error: { code, detail: "Refused" } }],
    read: async () => [{ fault }],
  }).hold("pump", relay);
  await expect(pin?.makeSafe({ level: "low" })).rejects.toThrow(refusal("UNAVAILABLE", text));
});

it.each([
  [[{ fault: "Stuck", level: "high" }], "Stuck"],
  [[{ fault: null, level: null }], "Could not read"],
  [[], "Could not read"],
])("takes no level from %j", async (observed, text) => {
  const pin = await reservationsOn({ read: async () => observed }).hold("pump", relay);
  await expect(pin?.isActive()).rejects.toThrow(refusal("UNAVAILABLE", text));
});

it.each([
  ["UNIMPLEMENTED", "resource", "FAILED_PRECONDITION", { fields: [{ field: "gpio", message: "No" }] }],
  ["INVALID_ARGUMENT", "mode", "INVALID_ARGUMENT", {}],
] as const)(
  "puts %s about a reservation's %s into a device's terms",
  async (code, field, expected, details) => {
    const error = new MeshError(code, "No", {
      fields: [{ field, message: "bad" }],
    });
    await expect(
      reservationsOn({ reserve: () => Promise.reject(error) }).hold("pump", relay),
    ).rejects.toEqual(new MeshError(expected, "No", details));
  },
);

it.each([
  [devices, "fan"],
  [{ ...devices, userId: "1" }, "pump"],
  [{ ...devices, userName: "pod" }, "pump"],
])("refuses a sensor's data pin that %j holds as %s", async (holder, name) => {
  await expect(
    withGpio17Of(holder, name).checkDataPin("pump", recordOf({ ...probe, gpio: 17 })),
  ).rejects.toThrow(refusal("ALREADY_EXISTS", `GPIO17 is reserved by ${holder.userName}`));
});

it.each([
  ["its own pin", "fan", recordOf({ ...probe, gpio: 17 })],
  ["a free pin", "pump", recordOf({ ...probe, gpio: 4 })],
  ["a pin that the owner will check", "pump", relay],
])("lets a device have %s", async (_, name, plan) => {
  await expect(withGpio17Of(devices, "fan").checkDataPin(name, plan)).resolves.toBeUndefined();
});
