// Features: pins
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Client } from "@pi-controller/client";
import { showPins } from "@pi-controller/client/routes";
import type { GpioView } from "@pi-controller/pins/contract";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { examplesInSection } from "../support/examples.ts";
import { gpiozeroDirectory, gpiozeroFixtures } from "../support/gpiozero-build.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { type RunningBridge, startBridge } from "../support/pigpio-bridge.ts";
import { startPigpiod } from "../support/pigpiod.ts";
import { clientOf, simulate } from "../support/pins.ts";
import { PYTHON } from "../support/python.ts";
import { retryTransient, waitFor } from "../support/wait.ts";

const WIRES = ["wire GPIO22 GPIO27"];
/** The board on which pigpiod itself does not run. */
const PI_5 = ["--board", "simulated-pi-5"];

describe.skipIf(skipWithout(capabilities.pigpioPrograms))("pigpio programs", () => {
  const cleanup = new Cleanup();
  let asked: PeerProcess;
  let owner: PeerProcess;
  let ownerId: string;
  let client: Client;
  let bridge: RunningBridge;

  beforeAll(async () => {
    [asked, owner] = await enrolMesh(cleanup, 2, { meshName: "pigpio-programs", flags: PI_5 });
    simulate(owner, WIRES);
    client = clientOf(asked);
    ownerId = await waitFor(
      "the owner's board is known",
      async () => (await asked.nodes()).find(({ name, board }) => name === owner.name && board !== null)?.id,
    );
    const names = ["--pins", "2,4-6,11,17,22-24,27", "--devices", "i2c-1:0x48,spi-0.0,spi-0.1"];
    bridge = await startBridge(cleanup, asked, [owner.name, ...names]);
  });
  beforeEach(() => onTestFailed(() => console.error(bridge.output())));
  afterAll(() => cleanup.run());

  function environment(port = bridge.port): NodeJS.ProcessEnv {
    const pigpio = { PIGPIO_ADDR: "localhost", PIGPIO_PORT: String(port), GPIOZERO_PIN_FACTORY: "pigpio" };
    return { ...process.env, ...pigpio, PYTHONPATH: gpiozeroDirectory };
  }

  /** @returns the program's standard output, whatever its exit code */
  function run(program: string, args: readonly string[], env = environment(), cwd?: string): Promise<string> {
    return new Promise((resolve) =>
      execFile(program, args, { env, cwd }, (_error, stdout) => resolve(stdout)),
    );
  }

  const pigs = (commands: string, port?: number) => run("pigs", commands.split(" "), environment(port));

  /** Starts a gpiozero program, which evaluates the Python expressions that it is given. */
  function startProgram() {
    const child = spawn(PYTHON, [join(gpiozeroFixtures, "console.py")], {
      env: environment(),
      stdio: ["pipe", "pipe", "inherit"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const evaluate = async (expression: string): Promise<unknown> => {
      child.stdin.write(`${expression}\n`);
      const line = await lines.next();
      if (line.done === true) throw new Error(`The program failed at ${expression}`);
      return JSON.parse(line.value);
    };
    return { child, evaluate };
  }

  async function reservations(): Promise<readonly GpioView[]> {
    return (await retryTransient(() => client.gpio.list({ node: ownerId }))).items;
  }

  /** Waits until the owner reports this about a pin. */
  async function expectPin(resource: string, observed: object): Promise<void> {
    const matches = async () => {
      const pin = (await reservations()).find((each) => each.resource === resource);
      expect(pin?.observed).toMatchObject({ status: "current", value: observed });
      return true;
    };
    await waitFor(`${resource} is ${JSON.stringify(observed)}`, matches);
  }

  const allReleased = () => waitFor("all is released", async () => (await reservations()).length === 0);

  it("drives gpiozero's devices, and releases them when the program is killed", async () => {
    const { child, evaluate } = startProgram();
    await evaluate("(led := LED(17)).on()");
    await expectPin("GPIO17", { level: "high" });
    expect((await reservations()).map(({ resource }) => resource)).toEqual(["GPIO17"]);
    expect(await evaluate("led.pin_factory.board_info.model")).toBe("5B");

    await evaluate("(dimmed := PWMLED(23, initial_value=0.25), servo := Servo(24, initial_value=1))");
    await expectPin("GPIO23", { dutyCycle: expect.closeTo(0.25, 2), frequencyHz: 100 });
    await expectPin("GPIO24", { dutyCycle: expect.closeTo(0.1, 2), frequencyHz: 50 });

    await evaluate(
      "(button := Button(5), presses := [], setattr(button, 'when_pressed', lambda: presses.append(1)))",
    );
    simulate(owner, [...WIRES, "GPIO5 low"]);
    await waitFor("the first press", async () => (await evaluate("len(presses)")) === 1);
    expect(await evaluate("button.is_pressed and button.active_time < 600")).toBe(true);
    simulate(owner, WIRES);

    // The wire returns the trigger pulse as the echo.
    expect(
      await evaluate("(sonar := DistanceSensor(echo=27, trigger=22, queue_len=1)).distance"),
    ).toBeGreaterThan(0);

    // The simulated bus echoes, so the converter reads the zeros that follow its command.
    expect(await evaluate("(adc := MCP3008(channel=3)).raw_value")).toBe(0);
    expect(await evaluate("adc._spi.transfer([1, 176, 7])")).toEqual([1, 176, 7]);

    child.kill("SIGKILL");
    await allReleased();
  });

  it("runs the manual's example, in which a button toggles an LED", async () => {
    const [example] = examplesInSection("docs/guides/pigpio-programs.md", "gpiozero");
    const { child, evaluate } = startProgram();
    simulate(owner, []);
    // Without its last line, which would never return.
    await evaluate(`exec(${JSON.stringify(example?.text.replace(/pause\(\)$/, ""))})`);
    await expectPin("GPIO17", { level: "low" });
    await expectPin("GPIO27", { level: "high" });
    simulate(owner, ["GPIO27 low"]);
    await expectPin("GPIO17", { level: "high" });
    child.stdin.end();
    simulate(owner, WIRES);
    await allReleased();
  });

  it("runs a callback for the first edge of a pin that its program has not set up", async () => {
    simulate(owner, ["GPIO22 high"]);
    await waitFor("the wire is high", async () => {
      const { header } = await client.call(showPins, { id: ownerId, levels: "22" });
      return header.some(({ level }) => level === "high");
    });
    const { child, evaluate } = startProgram();
    await evaluate("(pi := __import__('pigpio').pi(), seen := [])");
    await evaluate("pi.callback(22, 2, lambda gpio, level, tick: seen.append(level))");
    simulate(owner, ["GPIO22 low"]);
    await waitFor("the callback has run", async () => (await evaluate("len(seen)")) !== 0);
    expect(await evaluate("seen")).toEqual([0]);
    child.kill("SIGKILL");
    simulate(owner, WIRES);
    await allReleased();
  });

  it("shows each write at once to a loop that polls the wired input", async () => {
    const { child, evaluate } = startProgram();
    await evaluate("(led := LED(22), sense := InputDevice(27))");
    const levels = await evaluate("[(led.toggle(), [sense.value for _ in range(20)])[1] for _ in range(4)]");
    expect(levels).toEqual([1, 0, 1, 0].map((level) => Array.from({ length: 20 }, () => level)));
    child.stdin.end();
    await allReleased();
  });

  it("passes gpiozero's own tests of real pins, except on pins that a bus owns", async () => {
    const directory = cleanup.temporaryDirectory();
    copyFileSync(join(gpiozeroDirectory, "test_real_pins.py"), join(directory, "test_real_pins.py"));
    copyFileSync(join(gpiozeroFixtures, "conftest.py"), join(directory, "conftest.py"));
    // test_duty_cycles makes 80,000 reads, which takes minutes on a busy machine.
    const chosen = `pigpio and not rpigpio${process.env.GPIOZERO_ALL_TESTS ? "" : " and not test_duty_cycles"}`;
    const env = { ...environment(), GPIOZERO_TEST_LOCK: join(directory, "lock") };
    const report = await run(PYTHON, ["-m", "pytest", "-rA", "--tb=line", "-k", chosen], env, directory);
    console.log(report.trim().split("\n").at(-1));
    const testsThat = (outcome: string) =>
      report.match(new RegExp(`(?<=^${outcome} \\S+::)\\w+`, "gm")) ?? [];
    expect(testsThat("(?:FAILED|ERROR)"), report).toEqual([
      "test_pull_down_warning",
      "test_spi_hardware_conflict",
    ]);
    expect(
      testsThat("PASSED").filter((name) => name !== "test_duty_cycles"),
      report,
    ).toHaveLength(13);
    await allReleased();
  }, 600_000);

  it("keeps a program running while both nodes restart in turn, but never undoes a stop", async () => {
    const { child, evaluate } = startProgram();
    await evaluate("(led := LED(22, initial_value=True), button := Button(5), sense := InputDevice(27))");

    await owner.kill("SIGKILL");
    // Blocks until the owner is back.
    const answer = evaluate("led.is_lit");
    owner = cleanup.peer(await owner.again([...PI_5, "--join", asked.meshAddress]));
    expect(await answer).toBe(true);
    await expectPin("GPIO27", { level: "high" });
    await evaluate("(presses := [], setattr(button, 'when_pressed', lambda: presses.append(1)))");

    const { port } = new URL(asked.url);
    await asked.kill("SIGKILL");
    const direct = clientOf(owner);
    await retryTransient(() => direct.gpio.stop(ownerId));
    await retryTransient(() => direct.gpio.clear(ownerId));
    simulate(owner, [...WIRES, "GPIO5 low"]);
    asked = cleanup.peer(await asked.again([...PI_5, "--port", port, "--join", owner.meshAddress]));
    await waitFor("the press", async () => (await evaluate("len(presses)")) === 1);
    expect(await evaluate("(led.is_lit, sense.value)")).toEqual([false, 0]);
    expect(await evaluate("(led.on(), sense.value)")).toEqual([null, 1]);

    child.stdin.end();
    await allReleased();
  });

  it("responds to pigs as pigpiod does, and keeps its settings until the bridge is killed", async () => {
    const daemon = await startPigpiod();
    onTestFinished(() => daemon.stop());
    const commands = [
      "mg 4 m 4 w mg 4 w 4 1 r 4 bc1 16 r 4 w 4 2 w 54 1 prg 32 prg 4 gdc 4 gpw 4",
      "pfs 4 50 pfg 4 p 4 256 p 4 51 gdc 4 prs 4 1000 gdc 4 prs 4 24 prrg 4 s 4 499 s 4 1500 gpw 4 gdc 4",
      "m 4 r mg 4 gpw 4 fg 4 300001 wdog 4 60001 hp 4 50 1 nb 40 1 i2crb 7 0 i2co 1 128 0 spic 7 m 4 w trig 4 101 1 trig 4 10 1 r 4 mils 60001",
    ].join(" ");
    const expected = await pigs(commands, daemon.port);
    expect(expected).toMatch(/^0\n1\n1\n0\n-5\n/);
    expect(await pigs(commands)).toBe(expected);

    expect(await pigs("w 17 1 i2co 1 0x48 0")).toBe("0\n");
    expect(await pigs("i2crb 0 0 r 17 w 18 1")).toBe("21\n1\n-41\n");
    await waitFor("the reason", () => bridge.output().includes("WRITE: GPIO18 is not in --pins"));

    bridge.child.kill("SIGKILL");
    await allReleased();
  });

  it("releases everything and exits when it is stopped", async () => {
    bridge = await startBridge(cleanup, asked, [owner.name, "--pins", "17"]);
    expect(await pigs("w 17 1 r 17")).toBe("1\n");
    bridge.child.kill("SIGTERM");
    expect(await once(bridge.child, "exit")).toEqual([0, null]);
    await allReleased();
  });
});
