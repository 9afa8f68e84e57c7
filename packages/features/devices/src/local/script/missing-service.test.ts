import { EventEmitter, on } from "node:events";
import { expect, it } from "vitest";
import type { CommandResult, SensorCommands, SetRequest } from "../../ports.ts";
import { DeviceMesh } from "../../testing/device-mesh.ts";

/** A switch whose service has not started. */
async function start() {
  const service = new EventEmitter();
  const values: number[] = [];
  const emit = (result: CommandResult) => service.emit("result", result);
  const send = async ({ id, value }: SetRequest) => {
    values.push(value);
    emit({ output: "", maskedOutput: "", ageMs: 0, request: id });
  };
  const commands: SensorCommands = {
    signed: async () => undefined,
    prepare: async () => async () => {},
    async *follow(_command, signal) {
      for await (const [result] of on(service, "result", { signal })) yield result as CommandResult;
    },
  };
  const home = await DeviceMesh.start(
    { screen: { kind: "switch", source: "command", command: "script" } },
    { commands: async () => commands },
  );
  async function startService(): Promise<void> {
    emit({ send });
    await home.run(5_000);
  }
  const operate = (value: "on" | "off") =>
    home
      .directory()
      .operate("screen", { value }, { type: "user" })
      .then(
        () => "done",
        () => "refused",
      );
  return { emit, home, operate, startService, values };
}

it("a script output refuses a person's on if its service does not start, and never runs it", async () => {
  const { home, startService, values } = await start();
  await expect(home.set("screen", "on")).rejects.toThrow("not running");
  await startService();
  expect(values).toEqual([]);
});

it("a script output takes a person's on if its service starts a moment later", async () => {
  const { home, operate, startService, values } = await start();
  const switching = operate("on");
  await home.run(1_000);
  await startService();
  expect([await switching, values]).toEqual(["done", [1]]);
});

it("an on that waits for a script's service does not undo a later off", async () => {
  const { home, operate, startService, values } = await start();
  const switching = [operate("on"), operate("off")];
  await home.run(1_000);
  await startService();
  expect([await Promise.all(switching), values]).toEqual([["refused", "done"], [0]]);
});

it("a script output that nothing has set recovers once its service runs, and is told nothing", async () => {
  const { emit, home, startService, values } = await start();
  emit({ problem: "The command is not running" });
  await home.run();
  expect(home.state("screen").status).toBe("failed");
  await startService();
  expect([home.state("screen").status, values]).toEqual(["ok", []]);
});
