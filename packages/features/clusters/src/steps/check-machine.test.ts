import type { HostFacts } from "@pi-controller/hosts";
import type { StepContext } from "@pi-controller/operations";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import type { KubeNodeRecord } from "../records.ts";
import { nvme, pi } from "../testing/facts.fixture.ts";
import { checkMachine } from "./check-machine.ts";
import type { StepComponents } from "./run-k3s.ts";

/** Checks a rebooted Pi with an NVMe disk, which has the `early` facts for a while. @returns `ready`, or the error */
async function outcome(early: HostFacts, forMs: number): Promise<string> {
  const clock = new VirtualClock();
  const untilMs = clock.now() + forMs;
  const facts = async () => ({ ...(clock.now() < untilMs ? early : pi({ disk: nvme })), nowMs: clock.now() });
  const beforeReboot = { dataDisk: { ...nvme, bytes: null } } as KubeNodeRecord;
  const checked = checkMachine(
    { clock, host: { facts } as unknown as StepComponents["host"] },
    { role: "server", version: "v1.37.2+k3s1", timeFrom: [], beforeReboot },
    { report: () => {} } as unknown as StepContext,
  ).then(() => "ready", String);
  await clock.advance(120_000);
  return checked;
}

describe("the check after a reboot", () => {
  it("waits for a late network", async () => {
    expect(await outcome(pi({ defaultRoute: null, disk: nvme }), 30_000)).toBe("ready");
  });

  it("fails if the data disk has not come back", async () => {
    expect(await outcome(pi(), 600_000)).toContain("on its SD card instead of its NVMe disk");
  });
});
