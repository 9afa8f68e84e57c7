import type { FirewallRules } from "@pi-controller/hosts";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { formerMember } from "./former-member.ts";

const rules: FirewallRules = { settings: { ports: ["443/tcp"], nodePorts: false }, openings: [], pods: [] };

/** @returns what root was asked to do within a minute */
async function actsOn(machine: { kept: FirewallRules | null; sharesAddress: boolean; failures: number }) {
  const acts: string[] = [];
  const clock = new VirtualClock();
  const host = {
    firewall: async () => ({ kept: machine.kept, trying: null }),
    async removeFirewall() {
      acts.push("remove firewall");
      if (machine.failures-- > 0) throw new Error("The helper does not answer");
      machine.kept = null;
    },
    sharesAddress: async () => machine.sharesAddress,
    async shareAddress() {
      acts.push("give up address");
      machine.sharesAddress = false;
    },
  };
  const service = formerMember({ clock, host, logger: silentLogger });
  await service.start(new AbortController().signal);
  await clock.advance(60_000);
  await service.stop();
  return acts;
}

describe("a node that belongs to no mesh", () => {
  it("removes the firewall and gives up the virtual address of its former mesh", async () => {
    const acts = await actsOn({ kept: rules, sharesAddress: true, failures: 0 });
    expect(acts).toEqual(["remove firewall", "give up address"]);
  });

  it("retries what failed", async () => {
    const acts = await actsOn({ kept: rules, sharesAddress: true, failures: 1 });
    expect(acts).toEqual(["remove firewall", "give up address", "remove firewall"]);
  });

  it("asks nothing of root if there is nothing to remove", async () => {
    expect(await actsOn({ kept: null, sharesAddress: false, failures: 0 })).toEqual([]);
  });
});
