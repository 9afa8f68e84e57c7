import { expect, it } from "vitest";
import { narrowDeviceStream } from "./device-kinds.ts";

const lamp = { name: "lamp", settings: { kind: "switch", gpio: 17 } };
const holiday = { name: "holiday", settings: { kind: "switch", virtual: true } };
const climate = { name: "climate", settings: { kind: "thermostat", heat: "lamp" } };
const messageOf = (change: object) => ({ kind: "changes", changes: [change], coalesced: 0 }) as const;
const list = messageOf({ devices: [lamp, holiday, climate], states: {} });

it.each([
  [{}, [lamp]],
  [{ kinds: "all" }, [lamp, holiday]],
  [{ kinds: "latest" }, [lamp, holiday, climate]],
])("lists the devices that a watcher with the query %j can read", (query, devices) => {
  expect(narrowDeviceStream(query).narrow(list)).toEqual(messageOf({ devices, states: {} }));
});

it("sends no states of the devices that it has left out", () => {
  const { narrow } = narrowDeviceStream({});
  narrow(list);
  expect(narrow(messageOf({ states: { lamp: {}, holiday: {} } }))).toEqual(
    messageOf({ states: { lamp: {} } }),
  );
  expect(narrow(messageOf({ states: { holiday: {} } }))).toBeUndefined();
});

it("passes the other filters on", () => {
  expect(narrowDeviceStream({ kinds: "all", room: "Shed" }).query).toEqual({ room: "Shed" });
});

it("refuses unknown kinds", () => {
  expect(() => narrowDeviceStream({ kinds: "some" })).toThrow("kinds");
});
