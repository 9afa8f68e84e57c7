import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import type { FirewallRules } from "./contract/rules.ts";
import { RulesUpdater, type RulesUpdaterComponents } from "./rules-updater.ts";

const RULES = { openings: [] } as unknown as FirewallRules;

async function start(hasRoot: () => boolean) {
  const clock = new VirtualClock();
  const machine: { kept: FirewallRules | null; trying: string | null } = { kept: null, trying: null };
  const changeFirewall = vi.fn<RulesUpdaterComponents["root"]["changeFirewall"]>();
  const updater = new RulesUpdater({
    host: { listeners: async () => [] },
    root: { changeFirewall, firewall: async () => machine },
    hasRoot,
    rules: (kept) => kept,
    onChecked: async () => {},
    clock,
    logger: silentLogger,
    random: seededRandom(1),
  });
  await updater.start();
  await clock.advance(1_000);
  return { changeFirewall, clock, updater, machine };
}

it("runs a timer only from the start of a trial until the firewall is off again", async () => {
  const { changeFirewall, clock, updater, machine } = await start(() => true);
  expect(clock.pendingTimers).toBe(0);
  machine.trying = "1";
  updater.resume();
  await clock.advance(60_000);
  Object.assign(machine, { kept: RULES, trying: null });
  await clock.advance(3_000);
  expect(changeFirewall).toHaveBeenCalledExactlyOnceWith(RULES);
  machine.kept = null;
  await clock.advance(3_000);
  expect(clock.pendingTimers).toBe(0);
});

it("keeps checking until the root helper is available", async () => {
  let hasRoot = false;
  const { clock } = await start(() => hasRoot);
  expect(clock.pendingTimers).toBe(1);
  hasRoot = true;
  await clock.advance(60_000);
  expect(clock.pendingTimers).toBe(0);
});
