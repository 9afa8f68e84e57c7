import { type Clock, silentLogger, systemClock } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ExpanderBoard } from "../expanders/expander-board.ts";
import type { ExpanderDriver } from "../expanders/expander-driver.ts";
import type { ExpanderControl } from "../expanders/simulated-expanders.ts";
import type { LineConfig } from "../gpio/gpio-driver.ts";
import { type Expander, expanderLine, expanderModels } from "../schemas/expander.ts";
import type { Level } from "../schemas/pin.ts";
import { input, output } from "./gpio/gpio-bench.ts";

export interface ExpanderUnderTest {
  readonly driver: ExpanderDriver;
  /** Of a chip that has just been powered up. */
  readonly control: ExpanderControl;
}

const HURRY = 50;
/** Shortens the pauses between checks and retries. */
const hurriedClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now() * HURRY,
  setTimer: (callback, delayMs) => systemClock().setTimer(callback, Math.max(5, delayMs / HURRY)),
};

/** The usual relay board: a pin that is driven low switches its relay on. */
const relay = (level: Level): LineConfig => output(level, { activeLow: true });
const button = input({ pull: "up", activeLow: true, edges: "both" });
const soon = <T>(look: () => T) => expect.poll(look, { timeout: 60_000, interval: 5 });

/** One supervised expander, with what it has reported. Lines are given as the chip's pins. */
class Bench {
  readonly reports: string[] = [];
  readonly subject: ExpanderUnderTest;
  readonly #expander: Expander;
  board: ExpanderBoard;

  constructor(expander: Expander, subject: ExpanderUnderTest) {
    this.#expander = expander;
    this.subject = subject;
    this.board = this.#createBoard();
  }

  line(pin: number): number {
    return expanderLine({ ...this.#expander, pin });
  }

  configure(pin: number, config: LineConfig): Promise<void> {
    return this.board.configure(new Map([[this.line(pin), config]]));
  }

  write(pin: number, level: Level): Promise<void> {
    return this.board.write([{ line: this.line(pin), level }]);
  }

  /** The relays that have been on since the last call, however briefly. */
  relaysOn(): readonly number[] {
    return this.subject.control.takeDriven("low");
  }

  async restart(): Promise<void> {
    await this.board.stop();
    this.board = this.#createBoard();
  }

  #createBoard(): ExpanderBoard {
    return new ExpanderBoard(
      {
        clock: hurriedClock,
        logger: silentLogger,
        driver: this.subject.driver,
        onEdges: (edges) =>
          this.reports.push(...edges.map(({ line, level }) => `${line - this.line(0)} ${level}`)),
        onFault: ({ problem }) => this.reports.push(problem === null ? "recovered" : problem.message),
      },
      this.#expander,
    );
  }
}

/** Contract tests for every `ExpanderDriver` adapter, under the supervision that it has in a peer. */
export function describeExpanderContract(
  name: string,
  expander: Expander,
  make: () => ExpanderUnderTest,
): void {
  const last = expanderModels[expander.chip].pins - 1;
  let bench: Bench;

  describe(`${name} ${expander.chip}`, () => {
    beforeEach(() => {
      bench = new Bench(expander, make());
    });
    afterEach(async () => {
      await bench.board.stop();
      await bench.subject.driver.free(expander);
      await bench.subject.driver.stop();
    });

    it("switches one relay on without a glitch of the others", async () => {
      for (const pin of [0, 1, last]) await bench.configure(pin, relay("low"));
      expect(bench.relaysOn()).toEqual([]);
      await bench.write(last, "high");
      expect(bench.relaysOn()).toEqual([last]);
      await bench.write(last, "low");
      expect(bench.subject.control.level(last)).toBe("high");
    });

    it("leaves relays as they are while the peer restarts", async () => {
      await bench.configure(0, relay("low"));
      await bench.configure(1, relay("high"));
      await bench.restart();
      await bench.configure(0, relay("low"));
      expect(bench.subject.control.level(1)).toBe("low");
      await bench.configure(1, relay("high"));
      expect(bench.relaysOn()).toEqual([1]);
    });

    it("reports the edges of an input with a pull-up", async () => {
      await bench.configure(last, button);
      expect(bench.board.read(bench.line(last))).toBe("low");
      bench.subject.control.drive(last, "low");
      await soon(() => bench.reports).toEqual([`${last} high`]);
      bench.subject.control.drive(last, null);
      await soon(() => bench.reports).toEqual([`${last} high`, `${last} low`]);
    });

    it("does not latch a pressed button when it writes another pin", async () => {
      bench.subject.control.drive(2, "low");
      await bench.configure(2, button);
      await bench.configure(0, relay("high"));
      expect(bench.relaysOn()).toEqual([0]);
    });

    it("sets the board up again after it has lost power, without false edges", async () => {
      await bench.configure(0, relay("low"));
      await bench.configure(1, relay("high"));
      await bench.configure(2, button);
      bench.subject.control.brownOut();
      await soon(() => bench.reports).toEqual([expect.stringContaining("has lost power"), "recovered"]);
      expect([0, 1, 2].map((pin) => bench.subject.control.level(pin))).toEqual(["high", "low", "high"]);
      expect(bench.relaysOn()).toEqual([1]);
    });

    it("switches no other relay on with a write that directly follows a loss of power", async () => {
      await bench.configure(0, relay("low"));
      bench.subject.control.brownOut();
      await bench.configure(1, relay("high"));
      expect(bench.relaysOn()).toEqual([1]);
    });

    it("does not restore a relay that is being switched off", async () => {
      await bench.configure(0, relay("high"));
      bench.subject.control.brownOut();
      bench.relaysOn();
      await Promise.all([bench.configure(1, relay("low")), bench.write(0, "low")]);
      expect(bench.relaysOn()).toEqual([]);
    });

    it("notices by itself that the board was unplugged and has returned", async () => {
      await bench.configure(0, relay("high"));
      bench.subject.control.plug(false);
      await soon(() => bench.reports).toEqual([expect.stringContaining("does not answer")]);
      bench.subject.control.plug(true);
      await soon(() => bench.reports.at(-1)).toBe("recovered");
      expect(bench.board.read(bench.line(0))).toBe("high");
    });

    it.each(["low", "high"] as const)("leaves a relay off after a failed write of %s", async (level) => {
      await bench.configure(0, relay(level === "low" ? "high" : "low"));
      bench.subject.control.plug(false);
      await expect(bench.write(0, level)).rejects.toMatchObject({ code: "UNAVAILABLE" });
      bench.subject.control.plug(true);
      await soon(() => bench.relaysOn()).toEqual([]);
      await bench.configure(1, relay("high"));
      expect(bench.relaysOn()).toEqual([1]);
    });

    it("refuses the lines of a missing board", async () => {
      bench.subject.control.plug(false);
      await expect(bench.configure(0, relay("low"))).rejects.toThrow("does not answer");
    });
  });
}
