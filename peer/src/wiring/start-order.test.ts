import { expect, it } from "vitest";
import { inStartOrder } from "./start-order.ts";

const features = { rules: { procedures: [] }, devices: { services: [] } };

it("orders features as declared, whichever was created first", () => {
  const order = { devices: {}, rules: { devices: "rules switch them" } };
  expect(inStartOrder(order, features)).toEqual([features.devices, features.rules]);
});

it("refuses an order that contradicts a dependency, and gives the reason", () => {
  const order = { rules: { devices: "rules switch them" }, devices: {} };
  expect(() => inStartOrder(order, features)).toThrow(
    "rules must start after devices, because rules switch them",
  );
});

it("refuses a dependency on a feature that does not exist", () => {
  const order = { devices: {}, rules: { device: "rules switch them" } };
  expect(() => inStartOrder(order, features)).toThrow("rules must start after device,");
});

it("refuses a feature that would never start", () => {
  expect(() => inStartOrder({ devices: {} }, features)).toThrow("The start order lacks rules");
});
