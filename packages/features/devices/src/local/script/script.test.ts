// The tests play the jobs feature. Its own tests run real commands, and test/integration both together.
import { EventEmitter, on } from "node:events";
import type { DeviceState } from "@pi-controller/device-model";
import type { BackupPart } from "@pi-controller/feature/backup";
import { describe, expect, it } from "vitest";
import { type DeviceSettings, deleteDevice, getDevice, seeing } from "../../contract/index.ts";
import type { CommandResult, SensorCommand, SensorCommands, SetRequest } from "../../ports.ts";
import type { SavedDevice } from "../../saved-device.ts";
import { DeviceMesh } from "../../testing/device-mesh.ts";

const SCRIPT = { source: "command", command: "script" } as const;

async function start(settings: Partial<DeviceSettings> & Pick<DeviceSettings, "kind">) {
  const service = new EventEmitter();
  const signed = new Map<string, SensorCommand>();
  const script = {
    leases: [] as (number | undefined)[],
    requests: [] as SetRequest[],
    outcome: "done" as "done" | "failed" | "none",
  };
  const emit = (result: CommandResult) => service.emit("device", result);
  const answer = ({ id: request }: SetRequest) => {
    if (script.outcome === "done") emit({ output: "", maskedOutput: "", ageMs: 0, request });
    if (script.outcome === "failed") emit({ problem: "The command exited with code 1", request });
  };
  const send = async (request: SetRequest) => {
    script.leases.push(request.leaseMs);
    if (request.leaseMs !== undefined && request.id === script.requests.at(-1)?.id) return;
    script.requests.push(request);
    answer(request);
  };
  const commands: SensorCommands = {
    async signed(name) {
      const command = signed.get(name);
      return command && { command, secretNames: [] };
    },
    prepare: async (name, wanted) => async () =>
      wanted ? signed.set(name, wanted.command) : signed.delete(name),
    async *follow({ mode, sensor }, signal) {
      const results = on(service, sensor, { signal });
      if (mode?.startsWith("set")) yield { send };
      for await (const [result] of results) yield result as CommandResult;
    },
  };
  const home = await DeviceMesh.start(
    { device: { ...SCRIPT, ...settings } },
    { commands: async () => commands },
  );
  const states: DeviceState[] = [];
  home.directory().watch(["device"], (_name, state) => states.push(state));
  const deliver = async (result: CommandResult) => {
    emit(result);
    await home.run();
  };
  return {
    home,
    script,
    states,
    signed,
    deliver,
    restart: () => deliver({ send }),
    print: (output: string, ageMs = 0) => deliver({ output, maskedOutput: output, ageMs }),
    state: () => home.state("device"),
    values: () => script.requests.map(({ value }) => value),
    finish: async () => {
      script.outcome = "done";
      for (const request of script.requests.slice(-1)) answer(request);
      await home.run();
    },
  };
}

describe("a sensor with a stream", () => {
  const channels = { warm: {}, damp: {} };

  it("reports a batch once, with the newest value of each channel", async () => {
    const { print, states } = await start({ kind: "sensor", stream: true, channels });
    await print("warm=1\ndamp=50\nwarm=2");
    expect(states.filter(({ status }) => status === "ok")).toMatchObject([{ values: { warm: 2, damp: 50 } }]);
  });

  it("drops a channel that is no longer printed", async () => {
    const { home, print, state } = await start({ kind: "sensor", stream: true, channels });
    await print("warm=1 damp=50");
    await home.run(46_000);
    await print("warm=2");
    expect(state().values).toEqual({ warm: 2 });
  });

  it("passes over a remark between readings, but fails on nothing else", async () => {
    const { home, print, state } = await start({ kind: "sensor", stream: true });
    await print("15");
    await print("Measuring");
    expect(state()).toMatchObject({ status: "ok", values: { value: 15 } });
    await home.run(5_000);
    await print("Measuring");
    expect(state()).toMatchObject({ status: "failed", problem: expect.stringContaining("Measuring") });
  });

  it("has no value once the script says that its probe has failed", async () => {
    const { print, state } = await start({ kind: "sensor", stream: true });
    await print("15\nnan");
    expect(state().status).toBe("failed");
  });

  it("writes nothing to the card for its lines", async () => {
    const { home, print } = await start({ kind: "sensor", stream: true });
    const before = home.machine().statesFile.text;
    for (let value = 0; value < 20; value++) await print(String(value)).then(() => home.run(30_000));
    expect(home.machine().statesFile.text).toBe(before);
  });
});

describe("a button or contact with a script", () => {
  it("reports each press after a state without one, as rules need it", async () => {
    const { print, states } = await start({ kind: "button" });
    await print("short\nlong");
    expect(states.slice(-4).map(({ press }) => press)).toEqual([undefined, "short", undefined, "long"]);
  });

  it("ignores a press that has waited for long", async () => {
    const { print, states } = await start({ kind: "button" });
    await print("short", 6_000);
    expect(states.filter(({ values }) => values["pressed"] === 1)).toEqual([]);
  });

  it("fails on a line that is no press, until the next press", async () => {
    const { print, state } = await start({ kind: "button" });
    await print("unknown");
    expect(state().status).toBe("failed");
    await print("short");
    expect(state()).toMatchObject({ status: "ok", press: "short" });
  });

  it("reports a contact's short pulse, and no repeated state", async () => {
    const { print, states } = await start({ kind: "contact", stream: true });
    await print("open\nclosed\n1\n0");
    expect(states.flatMap(({ values }) => values["closed"] ?? [])).toEqual([0, 1, 0]);
  });
});

describe("an output with a script", () => {
  it("is told whole numbers, and ends a timed command", async () => {
    const { home, values } = await start({ kind: "dimmer" });
    await home.set("device", 40, 10);
    await home.run(10_000);
    expect(values()).toEqual([40, 0]);
  });

  it("is told again when a person repeats a command", async () => {
    const { home, values } = await start({ kind: "switch" });
    await home.set("device", "on");
    await home.set("device", "on");
    expect(values()).toEqual([1, 1]);
  });

  it("is told its value again when its service has restarted", async () => {
    const { deliver, home, restart, state, values } = await start({ kind: "switch" });
    await home.set("device", "on");
    await deliver({ problem: "The command is not running" });
    expect(state().status).toBe("failed");
    await restart();
    expect([values(), state().values]).toEqual([[1, 1], { on: 1 }]);
  });

  it("refuses a person's on while its service is down", async () => {
    const { deliver, home } = await start({ kind: "switch" });
    await deliver({ problem: "The command is not running" });
    await expect(home.set("device", "on")).rejects.toThrow("not running");
  });

  async function switchOnAsServiceEnds({ deliver, home, script }: Awaited<ReturnType<typeof start>>) {
    script.outcome = "none";
    const switching = home
      .directory()
      .operate("device", { value: "on" }, { type: "user" })
      .catch((error: unknown) => error);
    await home.run(500);
    await deliver({ problem: "The command is not running" });
    script.outcome = "done";
    return switching;
  }

  it("does not run an on later that failed because its service had just ended", async () => {
    const output = await start({ kind: "switch" });
    const { home, restart, state, values } = output;
    const error = await switchOnAsServiceEnds(output);
    await home.run(3_000);
    await restart();
    await home.run(3_000);
    expect([values().slice(1).includes(1), state().values]).toEqual([false, { on: 0 }]);
    expect(error).toMatchObject({ message: "The command is not running" });
  });

  it("stays on if a repeated on fails because its service had just ended", async () => {
    const output = await start({ kind: "switch" });
    await output.home.set("device", "on");
    await switchOnAsServiceEnds(output);
    await output.restart();
    expect(output.values()).toEqual([1, 1, 1]);
  });

  it("tells the caller of a failure, and recovers with the wanted value", async () => {
    const { finish, home, script, state } = await start({ kind: "switch" });
    script.outcome = "failed";
    await expect(home.set("device", "on")).rejects.toThrow("exited with code 1");
    await finish();
    expect(state()).toMatchObject({ status: "ok", values: { on: 1 } });
  });

  it("renews a heater's lease every second, and shortens it towards its limit", async () => {
    const { home, script } = await start({ kind: "switch", class: "heater", maxOnSeconds: 10 });
    await home.set("device", "on");
    await home.run(9_900);
    const leases = script.leases.filter((each) => each !== undefined);
    expect(leases.length).toBeGreaterThanOrEqual(10);
    expect(leases[0]).toBe(5_000);
    expect(leases.at(-1)).toBeLessThan(3_000);
  });

  it("gives a lasting value no lease", async () => {
    const { home, script } = await start({ kind: "switch", class: "cooler" });
    await home.set("device", "on");
    await home.run(100_000);
    expect(script.leases).toEqual([undefined]);
  });

  it("leaves a heater off once its lease has run out", async () => {
    const { deliver, home, script, state, values } = await start({ kind: "switch", class: "heater" });
    await home.set("device", "on");
    await deliver({ output: "", maskedOutput: "", ageMs: 0, request: `${script.requests.at(-1)?.id}-0` });
    await home.run(2_000);
    expect([values(), state().values]).toEqual([[0, 1, 0], { on: 0 }]);
  });

  it("does not bring a heater back on after its script has died", async () => {
    const { deliver, home, script, state, values } = await start({
      kind: "switch",
      class: "heater",
      stream: true,
    });
    await home.set("device", "on");
    await deliver({
      problem: "The command was killed by signal 9",
      request: script.requests.at(-1)?.id ?? "",
    });
    await home.run(2_000);
    expect([values(), state().values]).toEqual([[0, 1, 0], { on: 0 }]);
  });

  it("keeps its interlock until the script has confirmed the off", async () => {
    const { finish, home, script } = await start({ kind: "switch", interlock: "motor" });
    await home.add("other", { kind: "switch", virtual: true, interlock: "motor" });
    await home.run(2_000);
    await home.set("device", "on");
    script.outcome = "none";
    const switching = home
      .directory()
      .operate("other", { value: "on" }, { type: "user" })
      .catch(() => undefined);
    await home.run(12_000);
    expect(home.state("other").values).toEqual({ on: 0 });
    await finish();
    await home.run(2_000);
    await switching;
    expect(home.state("other").values).toEqual({ on: 1 });
  });

  it("can have a command that has never worked corrected, although it has an interlock", async () => {
    const { home, script } = await start({ kind: "switch" });
    script.outcome = "failed";
    await home.add("up", { kind: "switch", ...SCRIPT, interlock: "motor" });
    expect((await home.update("up", { command: "corrected" })).settings.command).toBe("corrected");
  });

  it("goes off at an emergency stop, and stays off afterwards", async () => {
    const { home, values } = await start({ kind: "switch" });
    await home.set("device", "on");
    await home.setStop(true);
    await expect(home.set("device", "on")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await home.setStop(false);
    expect(values()).toEqual([1, 0]);
  });

  it("is switched off when it is deleted", async () => {
    const { home, values } = await start({ kind: "switch" });
    await home.set("device", "on");
    await home.mesh.call(deleteDevice, { name: "device" });
    expect(values()).toEqual([1, 0]);
  });

  it("comes back as it was after a crash, with afterRestart: last", async () => {
    const { home, values } = await start({ kind: "dimmer", afterRestart: "last" });
    await home.set("device", 30);
    await home.crash();
    expect(values()).toEqual([30, 30]);
  });
});

describe("an outlet with a script", () => {
  const OUTLET = { kind: "switch", class: "outlet" } as const;
  const disturbances: [string, (home: DeviceMesh) => Promise<unknown>][] = [
    ["a new command", (home) => home.update("device", { command: "other" })],
    ["a new timeout", (home) => home.update("device", { timeoutSeconds: 5 })],
    ["a crash", (home) => home.crash()],
    ["a long outage", (home) => home.crash(3_600_000)],
    ["a shutdown", (home) => home.mesh.run(Promise.resolve(home.mesh.stop("a")))],
  ];

  it.each(disturbances)("is told nothing when it is added, nor after %s", async (_name, disturb) => {
    const { home, values } = await start(OUTLET);
    await disturb(home);
    await home.run(5_000);
    expect(values()).toEqual([]);
  });

  it.each(disturbances)("is not switched off by %s", async (_name, disturb) => {
    const { home, values } = await start(OUTLET);
    await home.set("device", "on");
    await disturb(home);
    await home.run(5_000);
    expect(values()).not.toContain(0);
  });

  it("starts on with afterRestart: on", async () => {
    const { state, values } = await start({ ...OUTLET, afterRestart: "on" });
    expect([values(), state().values]).toEqual([[1], { on: 1 }]);
  });

  it("says that its state is unknown until it is set", async () => {
    const { home, state, values } = await start(OUTLET);
    expect(state().reason?.text).toContain("unknown");
    await home.set("device", "off");
    expect(values()).toEqual([0]);
    expect(state().reason?.text).not.toContain("unknown");
  });

  it.each([
    ["it was added", async () => {}],
    ["a reboot", (home: DeviceMesh) => home.crash(3_600_000)],
  ])("comes on again from a pause that is its first command since %s", async (_when, disturb) => {
    const { home, values } = await start(OUTLET);
    await disturb(home);
    await home.set("device", "off", 10);
    expect(values()).toEqual([0]);
    await home.run(11_000);
    expect(values()).toEqual([0, 1]);
  });

  it("goes off at an emergency stop although nothing has set it", async () => {
    const { home, values } = await start(OUTLET);
    await home.setStop(true);
    expect(values()).toEqual([0]);
  });

  it("goes off after an outage that has interrupted a timed command", async () => {
    const { home, script } = await start(OUTLET);
    await home.set("device", "on", 60);
    await home.crash(3_600_000);
    await home.run(5_000);
    // A crashed peer's timer still reaches this service, so only the first request of each peer counts.
    expect(script.requests.filter(({ id }) => id.includes("-1-"))).toMatchObject([
      { value: 1 },
      { value: 0 },
    ]);
  });

  it("outlasts its service only while nothing has to end its run", async () => {
    const { home, script } = await start(OUTLET);
    await home.set("device", "on");
    await home.update("device", { maxOnSeconds: 600 });
    expect(script.requests).toMatchObject([
      { value: 1, isLasting: true },
      { value: 1, isLasting: false },
    ]);
  });

  it("starts off as a heater, and goes off for a new command", async () => {
    const { home, values } = await start({ kind: "switch", class: "heater", afterRestart: "on" });
    await home.set("device", "on");
    await home.update("device", { command: "other" });
    expect(values()).toEqual([0, 1, 0, 0]);
  });
});

describe("an output's text", () => {
  async function startDisplay() {
    const display = await start({ kind: "switch", text: "Pond {pond} {typo}" });
    await display.home.add("pond", { kind: "sensor", source: "api", unit: "°C" });
    return { ...display, text: () => display.script.requests.at(-1)?.text };
  }

  it("follows its readings once a second while it is on, and is empty otherwise", async () => {
    const { home, script, text } = await startDisplay();
    await home.set("device", "off");
    expect(text()).toBe("");
    await home.set("device", "on");
    expect(text()).toBe("Pond ? {typo}");
    const { length } = script.requests;
    for (const value of [1, 2, 3]) await home.report("pond", value);
    await home.run(1_000);
    expect(script.requests.slice(length)).toMatchObject([{ text: expect.stringMatching(/^Pond 3\S* °C /) }]);
  });

  it("shows no values once its author may no longer see them, until somebody else saves it", async () => {
    const { home, text } = await startDisplay();
    await home.update("device", { text: "{pond}" }, "kim");
    await home.report("pond", 7);
    await home.set("device", "on");
    home.userWithout(seeing("pond"));
    await home.run(2_000);
    expect(text()).toBe("?");
    await home.update("device", { text: "{pond}" });
    await home.run(2_000);
    expect(text()).toMatch(/^7/);
  });

  it("needs the right to see its devices", async () => {
    const { home } = await startDisplay();
    const update = home.update("device", { text: "{pond}!" }, home.userWithout(seeing("pond")));
    await expect(update).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });
});

it("restores a deleted script with all its settings, and leaves the signing to a user", async () => {
  const settings = { kind: "dimmer", stream: true, deviceFiles: ["/dev/i2c-1"], text: "hello" } as const;
  const { home, signed } = await start({ ...settings, deviceFiles: [...settings.deviceFiles] });
  const part = home.feature().backupParts?.[0] as unknown as Required<BackupPart<SavedDevice[]>>;
  const saved = (await part.save()) ?? [];
  await home.mesh.call(deleteDevice, { name: "device" });
  const { differences } = await part.compare(saved, {
    calls: home.mesh.peer("a").dispatcher,
    context: home.mesh.caller(),
    origin: { meshId: "mesh", node: home.id() },
    successorOf: (node) => node,
  });
  for (const difference of differences) if ("apply" in difference) await home.mesh.run(difference.apply());
  expect((await home.mesh.call(getDevice, { name: "device" })).settings).toEqual({ ...SCRIPT, ...settings });
  expect(signed.size).toBe(0);
  await home.update("device", { command: "script", deviceFiles: ["/dev/i2c-1"] });
  expect(signed.get("device")).toMatchObject({ mode: "set-stream", deviceFiles: ["/dev/i2c-1"] });
});

describe("the settings of a script", () => {
  it.each([
    [{ kind: "switch", ...SCRIPT, unattendedSeconds: 0 }, "the output guard cannot reach"],
    [{ kind: "switch", ...SCRIPT, gpio: 17 }, "List the pins that it claims in gpios"],
    [{ kind: "switch", command: "script" }, "source: must be command"],
    [{ kind: "switch", source: "api" }, "source: must be command"],
    [{ kind: "button", source: "command" }, "command: is required"],
    [{ kind: "button", ...SCRIPT, text: "hello" }, "text: does not apply"],
    [{ kind: "servo", ...SCRIPT }, "source: does not apply"],
    [{ kind: "sensor", ...SCRIPT, deviceFiles: ["/dev/mem"] }, "must be an I2C"],
    [
      { kind: "sensor", ...SCRIPT, deviceFiles: ["/dev/i2c-1"] },
      "i2c-1 is used by the device device. To share",
    ],
    [{ kind: "sensor", ...SCRIPT, busDevices: ["i2c-1:0x3c"] }, "i2c-1:0x3c is used by the device device"],
    [{ kind: "sensor", ...SCRIPT, deviceFiles: ["/dev/spidev0.0"] }, "spi-0.0 is used by the device device"],
  ] satisfies [DeviceSettings, string][])("refuse %j", async (settings, problem) => {
    const deviceFiles = ["/dev/i2c-1", "/dev/spidev0.0"];
    const { home } = await start({ kind: "switch", deviceFiles, busDevices: ["i2c-1:0x3c"] });
    await expect(home.add("second", settings)).rejects.toThrow(problem);
  });

  it("let two scripts share a bus by naming their addresses", async () => {
    const deviceFiles = ["/dev/i2c-1"];
    const { home } = await start({ kind: "switch", deviceFiles, busDevices: ["i2c-1:0x3c"] });
    await home.add("second", { kind: "sensor", ...SCRIPT, deviceFiles, busDevices: ["i2c-1:0x76"] });
    expect(await home.names()).toEqual(["device", "second"]);
  });

  it("are dropped when the device gets another connection", async () => {
    const { home } = await start({ kind: "switch", stream: true, text: "hello", maxOnSeconds: 5 });
    const { settings } = await home.update("device", { virtual: true });
    expect(settings).toEqual({ kind: "switch", virtual: true, maxOnSeconds: 5 });
  });
});
