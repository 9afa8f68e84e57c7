// pigpio's addon on simulated registers, whose DMA engine outlives it. The program must answer within a second.
// Features: pins
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import type { PwmDriver, PwmSetting } from "@pi-controller/hardware";
import { describePwmDriverContract, uptimeMs } from "@pi-controller/hardware/testing";
import { type Logger, silentLogger } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { copyAddons } from "../../scripts/bundle-addons.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { DmaBoard } from "../support/dma-board.ts";
import { dmaEngineProgram, pigpiodProgram, simulatedAddon } from "../support/pigpiod-build.ts";
import { waitFor } from "../support/wait.ts";

const SERVO = { frequencyHz: 50, dutyCycle: 0.075, inverted: false };
const OUTPUT = { direction: "output", activeLow: false, drive: "push-pull", level: "low" } as const;
/** Well within the program's own lease. */
const BY_GUARD = { withinMs: 3_000 };

describe.skipIf(skipWithout(capabilities.pigpiod))("PWM by pigpio's addon", () => {
  let directory: string;
  let board: DmaBoard;
  let children: ChildProcess[];
  let pwm: PwmDriver;
  let switcher: ReturnType<DmaBoard["drivers"]>["switcher"];
  let warnings: unknown[];

  const addon = () => join(directory, "node_modules/pigpio/build/Release/pigpio.node");
  const program = () => [
    "--no-fork",
    directory,
    process.execPath,
    join(directory, "dma-program.ts"),
    directory,
  ];

  /** In a process group of its own, which ends with the test. */
  function run(file: string, args: readonly string[], env = {}): ChildProcess {
    const child = spawn(file, args, {
      cwd: directory,
      detached: true,
      stdio: "ignore",
      env: { ...process.env, ...env },
    });
    children.push(child);
    return child;
  }

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), "pi-controller-dma-"));
    [children, warnings] = [[], []];
    copyAddons(directory, repositoryRoot);
    cpSync(simulatedAddon, addon());
    for (const file of ["dma-program.ts", "dma-protocol.ts"])
      cpSync(join(repositoryRoot, "packages/core/hardware/src/pigpio", file), join(directory, file));
    for (let line = 2; line <= 27; line++) symlinkSync("/dev/null", join(directory, String(line)));
    writeFileSync(join(directory, "board"), Buffer.alloc(12_288));
    board = new DmaBoard(directory);
    // Unlike afterEach, this also runs if the drivers fail to stop.
    onTestFinished(() => {
      for (const { pid, exitCode, signalCode } of children)
        if (pid !== undefined && (exitCode ?? signalCode) === null) process.kill(-pid, "SIGKILL");
      board[Symbol.dispose]();
      rmSync(directory, { recursive: true, force: true });
    });
    run(dmaEngineProgram, [], { PIGPIO_BOARD: "board" });
    const listen = ["--accept", "--inetd", "--setenv=PIGPIO_BOARD=board", `--listen=${directory}/socket`];
    run("systemd-socket-activate", [...listen, "flock", ...program()]);
    await waitFor("the socket exists", () => existsSync(join(directory, "socket")));
    const logger: Logger = Object.assign(Object.create(silentLogger) as Logger, {
      warn: (fields: unknown) => warnings.push(fields),
    });
    ({ pwm, switcher } = board.drivers(logger));
    await pwm.start(new AbortController().signal);
  });

  afterEach(async () => {
    await pwm.stop();
    await switcher.halt(7);
  });

  const programId = () => Number(readFileSync(join(directory, "pigpio.pid"), "utf8"));
  const isRunning = () => existsSync(join(directory, "pigpio.pid"));
  const isReleased = (line: number) => existsSync(join(directory, String(line)));
  const reaches = (state: ReturnType<DmaBoard["state"]>, options = {}) =>
    waitFor(`GPIO5 is ${state}`, () => board.state(5) === state, options);

  async function pulsesGoOn(line = 5, count = 3): Promise<void> {
    const before = board.pulses(line).count;
    await waitFor(`DMA pulses GPIO${line}`, () => board.pulses(line).count >= before + count);
  }

  async function startServo(setting = SERVO): Promise<void> {
    await pwm.set(5, "software", setting);
    await pulsesGoOn();
  }

  async function startPeer(mode: "guarded" | "unguarded"): Promise<ChildProcess> {
    const peer = run(process.execPath, [join(repositoryRoot, "test/support/dma-peer.ts"), directory, mode]);
    await pulsesGoOn(5, 25);
    return peer;
  }

  describePwmDriverContract("software PWM with DMA", async () => {
    // GPIO7 keeps the program running, and shows how much time has passed for the DMA engine.
    await waitFor("the program runs", () =>
      switcher.change(7, { periodMs: 5, onMs: 1, inverted: false }).then(() => true),
    );
    const asked = new Map<number, PwmSetting>();
    const driver: PwmDriver = {
      ...pwm,
      set: async (line, method, setting) => {
        const made = await pwm.set(line, method, setting);
        asked.set(line, setting);
        return made;
      },
      end: async (line, leave) => {
        await pwm.end(line, leave);
        if (leave !== "as-is") asked.delete(line);
      },
    };
    async function signalAt(line: number): Promise<PwmSetting | null> {
      const before = board.pulses(line).count;
      await pulsesGoOn(7, 70);
      const { count, highUs, periodUs } = board.pulses(line);
      const { inverted = false, frequencyHz = 0, dutyCycle } = asked.get(line) ?? {};
      const share = count > before + 1 ? highUs / periodUs : Number(board.state(line) === "high");
      const made = inverted ? 1 - share : share;
      // A pin that is off has no signal, unless its duty cycle is 0.
      if (made === 0 && dutyCycle !== 0) return null;
      return { frequencyHz: count > before + 1 ? 1e6 / periodUs : frequencyHz, dutyCycle: made, inverted };
    }
    return { driver, signalAt, frequencies: [10, 20, 40, 50] };
  });

  it("makes servo pulses to the microsecond", async () => {
    await startServo();
    await expect.poll(() => board.pulses(5)).toMatchObject({ periodUs: 20_000, highUs: 1_500 });
  });

  it("refuses a frequency above 100 Hz that pigpio lacks, and names the closest", async () => {
    await expect(pwm.set(5, "software", { ...SERVO, frequencyHz: 700 })).rejects.toThrow(
      /closest possible is .* 800 Hz/,
    );
  });

  it("runs the program only while a signal is reserved", async () => {
    expect(isRunning()).toBe(false);
    await startServo();
    await pwm.end(5);
    await waitFor("the program has ended", () => !isRunning(), BY_GUARD);
  });

  it("opens no socket or named pipe besides the peer's connection", async () => {
    await startServo();
    const folder = `/proc/${programId()}/fd`;
    const files = new Set(readdirSync(folder).map((name) => readlinkSync(join(folder, name))));
    expect([...files].filter((file) => /^socket:|\/pig(pio|out|err)$/.test(file))).toHaveLength(1);
  });

  it.each([
    ["another pin than the header's", () => `${Math.floor(uptimeMs())} 30 0 50 300\n`, "not on the header"],
    ["a command of another form", () => `${Math.floor(uptimeMs())} 5 0 50\n`, "invalid"],
    ["a command that the peer has given up on", () => `${Math.floor(uptimeMs()) - 1_500} 5 1\n`, "too old"],
    ["an endless line", () => "1".repeat(100), "too long"],
  ])("ends the connection at %s", async (_, command, problem) => {
    const socket = connect(join(directory, "socket"));
    await once(socket, "readable");
    socket.write(command());
    expect(await text(socket)).toContain(problem);
    expect(board.state(5)).toBe("pulled down");
  });

  it.each([
    ["is killed", "SIGKILL"],
    ["hangs", "SIGSTOP"],
  ] as const)("makes the pin safe and ends, without a guard, when the peer %s", async (_, signal) => {
    (await startPeer("unguarded")).kill(signal);
    await waitFor("the program has ended", () => !isRunning(), { withinMs: 7_000 });
    expect([board.state(5), isReleased(5)]).toEqual(["high", true]);
  });

  it("ends the pulses at the guard's deadline when the peer hangs", async () => {
    (await startPeer("guarded")).kill("SIGSTOP");
    await waitFor("DMA has let go", () => isReleased(5), BY_GUARD);
    await reaches("high", BY_GUARD);
    expect(isRunning()).toBe(true);
  });

  describe.each([
    ["is killed", "SIGKILL"],
    ["hangs", "SIGSTOP"],
  ] as const)("when the program %s", (_, signal) => {
    it.each(["SIGKILL", "SIGSTOP"] as const)(
      "the guard disconnects the pin from DMA if the peer gets %s too",
      async (peerSignal) => {
        const peer = await startPeer("guarded");
        // Stopped first, so that it cannot react.
        peer.kill("SIGSTOP");
        process.kill(programId(), signal);
        peer.kill(peerSignal);
        await reaches("pulled up", BY_GUARD);
        await pulsesGoOn(5, 75);
        expect(board.state(5)).toBe("pulled up");
      },
    );

    it("the peer disconnects the pin from DMA, and resumes the signal in a new process", async () => {
      await startServo();
      const id = programId();
      process.kill(id, signal);
      await reaches("pulled down", { ...BY_GUARD, everyMs: 1 });
      // As systemd's watchdog does.
      if (signal === "SIGSTOP") process.kill(id, "SIGKILL");
      await waitFor("another process has the pin", () => programId() !== id && !isReleased(5));
      await reaches("high");
      await pulsesGoOn();
    });
  });

  it("refuses to make a pin an output while DMA drives it for a hung program", async () => {
    await startServo();
    process.kill(programId(), "SIGSTOP");
    await expect(pwm.end(5)).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await expect(board.configure(new Map([[5, OUTPUT]]))).rejects.toMatchObject({ code: "UNAVAILABLE" });
    process.kill(programId(), "SIGCONT");
    await waitFor("the signal can be ended", () => pwm.end(5).then(() => true));
    expect(board.state(5)).toBe("low");
  });

  it("a clean-up run stops the DMA of a killed program, and leaves the pin safe", async () => {
    const peer = await startPeer("unguarded");
    peer.kill("SIGSTOP");
    process.kill(programId(), "SIGKILL");
    await pulsesGoOn();
    const cleaning = promisify(execFile)("flock", program(), {
      cwd: directory,
      env: { ...process.env, PIGPIO_BOARD: "board" },
    });
    cleaning.child.stdin?.end();
    await cleaning;
    expect([board.state(5), isReleased(5)]).toEqual(["high", true]);
  });

  describe.each([
    ["the addon is missing", "lacks the addon", async () => rmSync(addon())],
    [
      "pigpiod is running",
      "pigpiod",
      async () => {
        run(pigpiodProgram, ["-g", "-l", "-n", "127.0.0.1", "-f"], { PIGPIO_PORT: "0" });
        await waitFor("pigpiod has the lock", isRunning);
      },
    ],
  ])("if %s", (_, reason, prepare) => {
    beforeEach(async () => {
      await prepare();
    });

    it("the peer makes the pulses itself, and logs why", async () => {
      await pwm.set(5, "software", { ...SERVO, dutyCycle: 0.5 });
      await waitFor("the warning", () => JSON.stringify(warnings).includes(reason));
      for (const state of ["high", "low", "high"] as const) await reaches(state, { everyMs: 1 });
      expect(board.pulses(5).count).toBe(0);
    });

    it("the error for a signal above 100 Hz says why", async () => {
      const set = () => pwm.set(5, "software", { ...SERVO, frequencyHz: 800 }).then(() => "", String);
      await expect.poll(set, { timeout: 20_000 }).toContain(reason);
    });
  });
});
