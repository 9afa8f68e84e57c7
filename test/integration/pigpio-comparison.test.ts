// Features: pins
import { once } from "node:events";
import { pick, type Random, randomInteger, seededRandom } from "@pi-controller/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  type Callback,
  eventually,
  type frame,
  startLibrary,
  startTestBridge,
  TestConnection,
} from "../../packages/cli/src/pigpiod/testing/test-bridge.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { startPigpiod } from "../support/pigpiod.ts";

type Command = Parameters<typeof frame>;
type Send = (...command: Command) => Promise<number | number[]>;

const FIRST_SEED = Number(process.env.SEED ?? 1);
const SEEDS = Array.from({ length: 6 }, (_, index) => FIRST_SEED + index);
const STEPS = 150;

/** The pins whose edges are compared. GPIO5 powers up high. */
const WATCHED = [4, 5, 17];
/** The daemon's samples can miss a trigger pulse, so only this pin's level is compared. */
const PULSED = 22;
/** The bridge reports no edges of PWM, and reads it as steady, so only this pin's settings are compared. */
const DIMMED = 18;
const LEVELS = [...WATCHED, PULSED];
const [INPUT, OUTPUT, PULL_DOWN, PULL_UP] = [0, 1, 1, 2];

const bitsOf = (gpios: readonly number[]): number => gpios.reduce((bits, gpio) => bits | (1 << gpio), 0);

function oneOf<T>(random: Random, items: readonly T[]): T {
  return pick(random, items) as T;
}

/** A command that both support, sometimes with a value that is out of range. */
function anyCommand(random: Random): Command {
  const any = (...values: number[]) => oneOf(random, values);
  const gpio = any(...LEVELS);
  const bank = bitsOf(LEVELS.filter(() => any(0, 1) === 1));
  const onLevels: Command[] = [
    ["MODES", gpio, any(INPUT, INPUT, OUTPUT, 8)],
    ["MODES", gpio, any(INPUT, OUTPUT)],
    ["MODEG", any(gpio, gpio, 54)],
    ["PUD", gpio, any(0, 1, 2, 3)],
    ["READ", gpio],
    ["WRITE", gpio, any(0, 1, 0, 1, 2)],
    ["BS1", bank],
    ["BC1", bank],
    ["TRIG", PULSED, any(10, 10, 101), any(0, 1, 2)],
  ];
  const onSignals: Command[] = [
    ["MODES", DIMMED, any(INPUT, OUTPUT)],
    ["WRITE", DIMMED, any(0, 1)],
    ["PWM", DIMMED, any(0, 20, 255, 900)],
    ["PRS", DIMMED, any(24, 25, 255, 1_000)],
    ["PFS", DIMMED, any(50, 100, 800)],
    ["SERVO", DIMMED, any(0, 499, 1_500)],
    ...(["MODEG", "GDC", "GPW", "PRG", "PRRG", "PFG"] as const).map((name): Command => [name, DIMMED]),
  ];
  return oneOf(random, oneOf(random, [onLevels, onLevels, onSignals]));
}

/** Starts pigpiod with a Pi's pulls, and a client that watches its pins from the start. */
async function startDaemon() {
  const daemon = await startPigpiod();
  onTestFinished(() => daemon.stop());
  const open = async () => {
    const connection = new TestConnection(daemon.port, "127.0.0.1");
    onTestFinished(() => void connection.socket.destroy());
    await once(connection.socket, "connect");
    return connection;
  };
  const { send, watch, reports, callbacks } = await startLibrary(await open(), await open());
  await watch(bitsOf(WATCHED));
  for (const gpio of LEVELS) await send("PUD", gpio, gpio === 5 ? PULL_UP : PULL_DOWN);

  /** The edges since the last call. */
  async function takeEdges(): Promise<readonly Callback[]> {
    const levels = Number(await send("BR1")) & bitsOf(WATCHED);
    await eventually(() => expect((reports.at(-1)?.levels ?? 0) & bitsOf(WATCHED)).toBe(levels));
    return callbacks.splice(0);
  }
  await takeEdges();
  return { send, takeEdges, setWire: daemon.setWire.bind(daemon) };
}

type Bridge = Awaited<ReturnType<typeof startTestBridge>>;
type Daemon = Awaited<ReturnType<typeof startDaemon>>;

interface Program extends Awaited<ReturnType<Bridge["program"]>> {
  readonly name: string;
  /** The pins that have a callback. */
  readonly watched: Set<number>;
  /** Those of them that it has not set up first, until their first edge, which the manual says that it can miss. */
  readonly unsure: Set<number>;
}

/** Does the same to the bridge and to pigpiod, and compares every answer and callback. */
class Comparison {
  readonly #bridge: Bridge;
  readonly #daemon: Daemon;
  readonly #random: Random;
  readonly #history: string[] = [];
  readonly #programs: Program[] = [];
  #visitor: Program | undefined;
  /** The number of callbacks that were compared. */
  edges = 0;

  constructor(bridge: Bridge, daemon: Daemon, random: Random) {
    this.#bridge = bridge;
    this.#daemon = daemon;
    this.#random = random;
  }

  async run(): Promise<void> {
    const random = this.#random;
    for (const gpio of WATCHED) if (randomInteger(random, 3) === 0) await this.#moveWire(gpio);
    for (const name of ["first", "second"]) this.#programs.push(await this.#connect(name));
    for (let step = 0; step < STEPS; step++) {
      const program = oneOf(random, this.#programs);
      const gpio = oneOf(random, WATCHED);
      const fromProgram = () => this.#command(program.name, program.send, anyCommand(random));
      await oneOf(random, [
        fromProgram,
        fromProgram,
        () => this.#command("pigs", this.#bridge.pigs, anyCommand(random)),
        () => this.#moveWire(gpio),
        () => this.#toggleCallback(program, gpio),
        () => this.#visit(gpio),
      ])();
    }
  }

  get #story(): string {
    return `after\n${this.#history.join("\n")}\n`;
  }

  async #connect(name: string): Promise<Program> {
    return { ...(await this.#bridge.program()), name, watched: new Set(), unsure: new Set() };
  }

  async #command(who: string, send: Send, command: Command): Promise<void> {
    this.#history.push(`${who}: ${command.join(" ")}`);
    expect(await send(...command), this.#story).toBe(await this.#daemon.send(...command));
    // A new output waits for its first level.
    if (command[0] === "MODES") await this.#bridge.clock.advance(250);
    await this.#compareCallbacks();
  }

  async #moveWire(gpio: number): Promise<void> {
    const level = oneOf(this.#random, [0, 1] as const);
    this.#history.push(`wire: ${gpio} ${level}`);
    this.#daemon.setWire(gpio, level);
    this.#bridge.node.edge(gpio, level === 1 ? "high" : "low", this.#history.length);
    await this.#compareCallbacks();
  }

  async #toggleCallback(program: Program, gpio: number): Promise<void> {
    program.unsure.delete(gpio);
    if (!program.watched.has(gpio)) {
      if (oneOf(this.#random, [true, true, false]))
        await this.#command(program.name, program.send, ["MODES", gpio, INPUT]);
      else program.unsure.add(gpio);
    }
    if (!program.watched.delete(gpio)) program.watched.add(gpio);
    await this.#watch(program);
  }

  async #watch(program: Program): Promise<void> {
    this.#history.push(`${program.name}: watches ${[...program.watched].join(" ")}`);
    expect(await program.watch(bitsOf([...program.watched])), this.#story).toBe(0);
    await this.#compareCallbacks();
  }

  /** Replaces the program that changes nothing: it reads a pin, which it declares if it is an output, and watches it. */
  async #visit(gpio: number): Promise<void> {
    this.#history.push("visitor: ends, and starts again");
    await this.#visitor?.end();
    const visitor = await this.#connect("visitor");
    this.#visitor = visitor;
    if ((await this.#daemon.send("MODEG", gpio)) === OUTPUT)
      await this.#command(visitor.name, visitor.send, ["MODES", gpio, OUTPUT]);
    await this.#command(visitor.name, visitor.send, ["READ", gpio]);
    visitor.watched.add(gpio);
    await this.#watch(visitor);
  }

  async #compareCallbacks(): Promise<void> {
    const edges = await this.#daemon.takeEdges();
    for (const program of [...this.#programs, ...(this.#visitor ? [this.#visitor] : [])]) {
      await program.flush();
      const callbacks = program.callbacks.splice(0).toSorted((one, other) => one.gpio - other.gpio);
      const isMissed = (gpio: number) =>
        program.unsure.delete(gpio) && !callbacks.some((each) => each.gpio === gpio);
      const expected = edges.filter(({ gpio }) => program.watched.has(gpio) && !isMissed(gpio));
      expect(callbacks, `The callbacks of ${program.name} ${this.#story}`).toEqual(expected);
      this.edges += expected.length;
    }
  }
}

describe.skipIf(skipWithout(capabilities.pigpiod))("the pigpio bridge", () => {
  it.for(SEEDS)("gives several clients the same answers and edges as pigpiod (seed %i)", async (seed) => {
    const bridge = await startTestBridge({ pins: [...LEVELS, DIMMED] });
    const comparison = new Comparison(bridge, await startDaemon(), seededRandom(seed));
    await comparison.run();
    expect(comparison.edges).toBeGreaterThan(0);
  });
});
