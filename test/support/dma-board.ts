// A Pi's pins in the file of test/pigpiod/mock-registers.c, as the kernel's driver and the output guard would use them.
import { closeSync, openSync, readSync, writeSync } from "node:fs";
import { join } from "node:path";
import type { GuardConnection, LineConfig, LineLevel, PwmDriver } from "@pi-controller/hardware";
import { checkNotPulsing, DmaSwitcher, softwarePwm, timerSwitcher } from "@pi-controller/hardware/testing";
import { type Logger, systemClock } from "@pi-controller/runtime";

/** Byte offsets: GPFSEL0 and GPPUPPDN0, which cover GPIO0 to 9, and the fields of `mock`. */
const AT = { modes: 0, pulls: 57 * 4, latches: 8_192, pulses: 8_200 } as const;
const PULSE_BYTES = 20;
const PULLS = { up: 1, down: 2 } as const;

type Field = readonly [offset: number, shift: number, mask: number, value: number];

/** Only GPIO2 to 9 can be used. */
export class DmaBoard implements Disposable {
  readonly #directory: string;
  readonly #descriptor: number;

  /** @param directory has the file `board`, beside the program's socket and markers */
  constructor(directory: string) {
    this.#directory = directory;
    this.#descriptor = openSync(join(directory, "board"), "r+");
  }

  /** Software PWM as a peer has it. Timers stand in for the thread, which needs the kernel's GPIO. */
  drivers(
    logger: Logger,
    deadlines?: GuardConnection["deadlines"],
  ): { pwm: PwmDriver; switcher: DmaSwitcher } {
    const components = { clock: systemClock(), deadlines, gpio: this, logger };
    const switcher = new DmaSwitcher({ ...components, thread: timerSwitcher(components) }, this.#directory);
    return { switcher, pwm: softwarePwm({ gpio: this, switcher }, { lines: [5, 6], hasDma: true }) };
  }

  state(line: number): "low" | "high" | "pulled up" | "pulled down" {
    if (((this.#word(AT.modes) >>> (3 * line)) & 7) === 1)
      return ((this.#word(AT.latches) >>> line) & 1) === 1 ? "high" : "low";
    return ((this.#word(AT.pulls) >>> (2 * line)) & 3) === PULLS.up ? "pulled up" : "pulled down";
  }

  /** The pulses that DMA has written to a line's output latch. They are counted even while the line is an input. */
  pulses(line: number): { readonly count: number; readonly periodUs: number; readonly highUs: number } {
    const words = new Uint32Array(3);
    readSync(this.#descriptor, words, 0, words.byteLength, AT.pulses + line * PULSE_BYTES);
    const [count = 0, periodUs = 0, highUs = 0] = words;
    return { count, periodUs, highUs };
  }

  async configure(lines: ReadonlyMap<number, LineConfig>): Promise<void> {
    for (const [line, config] of lines) {
      checkNotPulsing(this.#directory, line);
      this.force(line, config);
    }
  }

  force(line: number, config: LineConfig): void {
    for (const field of fieldsOf(line, config)) this.#set(field);
  }

  async write(levels: readonly LineLevel[]): Promise<void> {
    for (const { line, level } of levels) this.#set([AT.latches, line, 1, Number(level === "high")]);
  }

  /** The guard can only write whole words, so this resets the other lines. It seeks by reading. */
  guardCalls(line: number, config: LineConfig): string {
    const calls = fieldsOf(line, config).map(([offset, shift, , value]) => {
      const word = Buffer.from(Uint32Array.of(value << shift).buffer).toString("hex");
      return `file,${this.#directory}/board;${offset > 0 ? `read,${offset};` : ""}write,${word}`;
    });
    return calls.join(";");
  }

  [Symbol.dispose](): void {
    closeSync(this.#descriptor);
  }

  #word(offset: number): number {
    const word = new Uint32Array(1);
    readSync(this.#descriptor, word, 0, 4, offset);
    return word[0] ?? 0;
  }

  #set([offset, shift, mask, value]: Field): void {
    const word = (this.#word(offset) & ~(mask << shift)) | (value << shift);
    writeSync(this.#descriptor, Uint32Array.of(word), 0, 4, offset);
  }
}

function fieldsOf(line: number, config: LineConfig): Field[] {
  const first: Field =
    config.direction === "output"
      ? [AT.latches, line, 1, Number(config.level === "high")]
      : [AT.pulls, 2 * line, 3, config.pull === "up" ? PULLS.up : PULLS.down];
  return [first, [AT.modes, 3 * line, 7, Number(config.direction === "output")]];
}
