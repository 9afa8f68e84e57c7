import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { contractCommands, describeRunnerContract } from "./runner-contract.ts";
import { SimulatedRunner } from "./simulated-runner.ts";

const clock = new VirtualClock();
const runner = new SimulatedRunner(clock, {
  behaviourOf: ({ program }) =>
    program.kind === "script" && program.text === contractCommands.fail
      ? { stdout: "out\n", stderr: "err\n", exitCode: 3 }
      : { stdout: "ready\n", durationMs: 600_000 },
});

describeRunnerContract("simulated", () => ({
  runner,
  restart: () => runner,
  monotonic: () => clock.monotonic(),
  settle: async (work) => (await Promise.all([work, clock.advance(1_000)]))[0],
  shell: (text) => ({ kind: "script", text, args: [] }),
}));

it("reports running jobs as lost after a power cut", async () => {
  await runner.start({ id: "service", program: { kind: "command", argv: ["serve"] } });
  runner.powerOff();
  expect(await runner.wait("service")).toMatchObject({ reason: "lost" });
  expect(runner.running).toEqual([]);
});
