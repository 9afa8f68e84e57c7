import { expect, it } from "vitest";
import { HOUSE, MINUTE, TestHome } from "../testing/test-home.ts";

/** A rule in the shed, whose door contact has gone away with the house after this event. */
async function homeAfter(type: string, reason: string, outputClass: string | undefined): Promise<TestHome> {
  const home = await TestHome.start();
  Object.assign(home.devices.get("pump") ?? {}, { class: outputClass });
  await home.create({
    when: { type: "change", device: "door" },
    actions: [{ type: "set", device: "pump", value: "on" }],
  });
  const event = {
    id: "",
    type,
    timestamp: "",
    source: HOUSE,
    node: HOUSE,
    correlationId: "",
    data: { reason },
  };
  for (const { eventLog } of home.peers) eventLog.append(event);
  home.setState("door", { status: "unknown", values: {} });
  return home;
}

it.each(["cluster.node.stopping", "power.node.restarting"])(
  "waits two minutes for a light's input after %s",
  async (type) => {
    const home = await homeAfter(type, "restarted", "light");
    await home.clock.advance(2 * MINUTE - 1_000);
    expect(home.wanted("pump")).toBeUndefined();
    await home.clock.advance(2_000);
    expect(home.wanted("pump")).toBe("withdraw");
  },
);

it.each([
  ["stopped by its operator", "light"],
  ["restarted", "pump"],
  ["restarted", undefined],
])("does not wait for a node that was %s if the output's class is %s", async (reason, outputClass) => {
  const home = await homeAfter("cluster.node.stopping", reason, outputClass);
  await home.clock.advance(10_000);
  expect(home.wanted("pump")).toBe("withdraw");
});
