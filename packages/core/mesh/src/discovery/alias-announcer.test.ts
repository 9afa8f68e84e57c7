import { seededRandom } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { SimulatedMulticast } from "../testing/simulated-multicast.ts";
import { aliasTopic } from "./alias-announcer.ts";
import type { LocalInterface } from "./interfaces.ts";

const topic = () => aliasTopic("wiki.local", () => ["10.0.0.99"]);
const eth0: LocalInterface = {
  name: "eth0",
  family: "IPv4",
  address: "10.0.0.1",
  addresses: ["10.0.0.1", "10.0.0.99", "fd00::1", "fe80::1"],
  loopback: false,
  networks: ["10.0.0.1/24"],
  isSecond: false,
};

describe("aliasTopic", () => {
  it("leaves out virtual and link-local addresses", () => {
    expect(topic().announced?.(eth0)?.host).toEqual({
      name: "wiki.local",
      addresses: ["10.0.0.1", "fd00::1"],
    });
  });

  it("is silent on loopback", () => {
    expect(topic().announced?.({ ...eth0, loopback: true })).toBeUndefined();
  });

  it("moves in resolvers' caches at once, even if the old machine's goodbye comes last", async () => {
    const clock = new VirtualClock();
    const multicast = new SimulatedMulticast({ clock, random: seededRandom(1) });
    const cached = new Set<string>();
    multicast.listen(({ answers = [] }) => {
      for (const answer of answers) {
        if (answer.type !== "A" || answer.name !== "wiki.local") continue;
        if (answer.flush) cached.clear();
        if (answer.ttl === 0) cached.delete(answer.data);
        else cached.add(answer.data);
      }
    });
    const old = multicast.speak(topic(), "10.0.0.1");
    await clock.advance(60_000);
    expect([...cached]).toEqual(["10.0.0.1"]);
    multicast.speak(topic(), "10.0.0.2");
    await clock.advance(60_000);
    await old.end();
    await clock.advance(100);
    expect([...cached]).toEqual(["10.0.0.2"]);
  });
});
