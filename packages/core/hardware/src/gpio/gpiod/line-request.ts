import type { PowerUpPulls } from "../../header/header.ts";
import type { Level } from "../../schemas/pin.ts";
import { idleInput, type LineConfig, type LineLevel } from "../gpio-driver.ts";
import { type GpioKernel, gpiodError } from "./gpio-kernel.ts";
import { type KeptLine, nameOfLines } from "./kept-lines.ts";
import { type LineState, linesConfig } from "./lines-config.ts";
import type { LineAccess } from "./switching-loop.ts";
import { calls, descriptorOf, encodeConfig, encodeRequest } from "./uapi.ts";

const CONSUMER = "pi-controller";
/** Half a second of 1,000 edges a second, in 24 KB of the kernel's memory once a line reports edges. */
const EVENT_BUFFER_SIZE = 512;

/**
 * Lines that were taken from the kernel in one request. It gives them back together only: one that was released by
 * itself stays with the request until all are.
 */
export class LineRequest {
  readonly descriptor: number;
  readonly lines: readonly number[];
  readonly #kernel: GpioKernel;
  readonly #pulls: PowerUpPulls;
  readonly #indexes: ReadonlyMap<number, number>;
  readonly #states: LineState[];
  readonly #held: Set<number>;
  /** Outputs that a thread switches past this request. */
  readonly #lent = new Set<number>();
  /** struct gpio_v2_line_values, as words: bits, mask. */
  readonly #values = new Uint32Array(4);
  readonly #valueBytes = new Uint8Array(this.#values.buffer);

  /**
   * @param source the chip that the lines are taken of, or the request of an earlier process, which goes on
   * @throws MeshError as `gpiodError`
   */
  constructor(
    { kernel, pulls }: { readonly kernel: GpioKernel; readonly pulls: PowerUpPulls },
    source: { readonly chip: number } | { readonly descriptor: number },
    configs: ReadonlyMap<number, LineConfig>,
  ) {
    this.#kernel = kernel;
    this.#pulls = pulls;
    this.lines = [...configs.keys()];
    this.#indexes = new Map(this.lines.map((line, index) => [line, index]));
    this.#states = [...configs].map(([line, config]) => this.#initialState(line, config));
    this.#held = new Set(this.lines);
    this.descriptor = "chip" in source ? this.#take(source.chip) : source.descriptor;
  }

  /** As `nameOfLines` has it; undefined for inputs, which a later process can take anew as well. */
  get name(): string | undefined {
    const lines = this.lines.map((line): KeptLine | undefined => {
      if (!this.#held.has(line)) return [line, null];
      const { config, level } = this.#state(line);
      return config.direction === "output" ? [line, { ...config, level }] : undefined;
    });
    return lines.every((line) => line !== undefined) ? nameOfLines(lines) : undefined;
  }

  /** Undefined for a line that was released. */
  config(line: number): LineConfig | undefined {
    return this.#held.has(line) ? this.#state(line).config : undefined;
  }

  get isFree(): boolean {
    return this.#held.size === 0;
  }

  get reportsEdges(): boolean {
    return this.#states.some(({ config }) => config.direction === "input" && config.edges !== "none");
  }

  /**
   * Sets up some of the lines anew.
   *
   * @returns what undoes it
   * @throws MeshError as `gpiodError`; nothing has changed then, as far as the kernel takes care of that
   */
  reconfigure(configs: ReadonlyMap<number, LineConfig>): () => void {
    const before = [...this.#states];
    const heldBefore = [...this.#held];
    const after = [...this.#states];
    for (const [line, config] of configs) after[this.#index(line)] = this.#initialState(line, config);
    this.#apply(after, [...configs.keys()]);
    for (const line of configs.keys()) this.#held.add(line);
    return () => {
      this.#apply(before, [...configs.keys()]);
      for (const line of configs.keys()) if (!heldBefore.includes(line)) this.#held.delete(line);
    };
  }

  /** Has a thread switch an output, until it is written or set up here again. */
  lend(line: number): LineAccess {
    this.#lent.add(line);
    return { descriptor: this.descriptor, index: this.#index(line) };
  }

  /** One that was given up before this process had it. */
  forget(line: number): void {
    this.#held.delete(line);
  }

  /** Gives a line up. The request is to be closed once it `isFree`. */
  release(line: number, leave: "input" | "as-is"): void {
    this.#held.delete(line);
    if (leave === "as-is") return;
    const after = [...this.#states];
    after[this.#index(line)] = this.#initialState(line, idleInput);
    this.#apply(after, [line]);
  }

  /** @throws MeshError as `gpiodError` */
  get(lines: readonly number[]): readonly Level[] {
    this.#values.fill(0);
    for (const line of lines) this.#mark(2, this.#index(line));
    const errno = this.#kernel.call(this.descriptor, calls.getValues, this.#valueBytes);
    if (errno !== 0) throw gpiodError(errno, `read ${this.#names(lines)}`);
    return lines.map((line) => (this.#isMarked(0, this.#index(line)) ? "high" : "low"));
  }

  /** All at once; of two levels for one line the later one counts. @throws MeshError as `gpiodError` */
  set(levels: readonly LineLevel[]): void {
    this.#values.fill(0);
    for (const { line, level } of levels) {
      const index = this.#index(line);
      this.#mark(2, index);
      this.#mark(0, index, level === "high");
    }
    const errno = this.#kernel.call(this.descriptor, calls.setValues, this.#valueBytes);
    if (errno !== 0) {
      throw gpiodError(errno, `write ${this.#names(levels.map(({ line }) => line))}`);
    }
    for (const { line, level } of levels) {
      this.#lent.delete(line);
      const state = this.#state(line);
      if (state.level !== level) this.#states[this.#index(line)] = { ...state, level };
    }
  }

  #take(chip: number): number {
    const request = encodeRequest({
      lines: this.lines,
      consumer: CONSUMER,
      config: linesConfig(this.#states),
      eventBufferSize: EVENT_BUFFER_SIZE,
    });
    const errno = this.#kernel.call(chip, calls.requestLines, request);
    if (errno !== 0) throw gpiodError(errno, `set up ${this.#names(this.lines)}`);
    return descriptorOf(request);
  }

  close(): void {
    this.#held.clear();
    this.#kernel.close(this.descriptor);
  }

  #apply(states: LineState[], changing: readonly number[]): void {
    for (const line of changing) this.#lent.delete(line);
    // The kernel sets up all lines of a request again: those that are switched elsewhere stay as they are now.
    const lent = [...this.#lent];
    for (const [at, level] of (lent.length === 0 ? [] : this.get(lent)).entries()) {
      const index = this.#index(lent[at] ?? -1);
      states[index] = { ...(states[index] as LineState), level };
    }
    const config = encodeConfig(linesConfig(states));
    const errno = this.#kernel.call(this.descriptor, calls.setConfig, config);
    if (errno !== 0) throw gpiodError(errno, `set up ${this.#names(changing)}`);
    this.#states.splice(0, states.length, ...states);
  }

  #mark(word: number, index: number, on = true): void {
    const at = word + (index >>> 5);
    const bit = 1 << (index & 31);
    const before = this.#values[at] ?? 0;
    this.#values[at] = on ? before | bit : before & ~bit;
  }

  #isMarked(word: number, index: number): boolean {
    return ((this.#values[word + (index >>> 5)] ?? 0) & (1 << (index & 31))) !== 0;
  }

  #index(line: number): number {
    const index = this.#indexes.get(line);
    if (index === undefined) throw new RangeError(`GPIO${line} is not of this request`);
    return index;
  }

  #state(line: number): LineState {
    return this.#states[this.#index(line)] ?? this.#initialState(line, idleInput);
  }

  #initialState(line: number, config: LineConfig): LineState {
    const level = config.direction === "output" ? config.level : "low";
    return { config, level, powerUpPull: this.#pulls.get(line) };
  }

  #names(lines: readonly number[]): string {
    return lines.map((line) => `GPIO${line}`).join(", ");
  }
}
