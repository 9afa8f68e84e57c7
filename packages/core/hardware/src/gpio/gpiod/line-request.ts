import type { PowerUpPulls } from "../../header/header.ts";
import type { Level } from "../../schemas/pin.ts";
import { idleInput, type LineConfig, type LineLevel } from "../gpio-driver.ts";
import { type GpioKernel, gpiodError } from "./gpio-kernel.ts";
import { type LineState, lineState, linesConfig } from "./lines-config.ts";
import type { LineAccess } from "./switching-loop.ts";
import { calls, descriptorOf, encodeConfig, encodeRequest } from "./uapi.ts";

const CONSUMER = "pi-controller";
/** Half a second at 1,000 edges per second. Uses 24 KB of kernel memory once a line has edge detection. */
const EVENT_BUFFER_SIZE = 512;

/**
 * Lines acquired in one kernel request. The kernel can only free them together, so a released line stays in the request
 * until all are released.
 */
export class LineRequest {
  readonly descriptor: number;
  readonly lines: readonly number[];
  readonly #kernel: GpioKernel;
  readonly #pulls: PowerUpPulls;
  readonly #indexes: ReadonlyMap<number, number>;
  readonly #states: LineState[];
  readonly #held: Set<number>;
  /** Outputs that a thread drives directly, bypassing this object. */
  readonly #lent = new Set<number>();
  /** struct gpio_v2_line_values, as words: bits, mask. */
  readonly #values = new Uint32Array(4);
  readonly #valueBytes = new Uint8Array(this.#values.buffer);

  /**
   * @param source the chip to request the lines from, or a request inherited from an earlier process
   * @param configs undefined for lines that stay as they are, such as inherited ones. They are not held until they are configured
   * @throws MeshError as `gpiodError`
   */
  constructor(
    { kernel, pulls }: { readonly kernel: GpioKernel; readonly pulls: PowerUpPulls },
    source: { readonly chip: number } | { readonly descriptor: number },
    configs: ReadonlyMap<number, LineConfig | undefined>,
  ) {
    this.#kernel = kernel;
    this.#pulls = pulls;
    this.lines = [...configs.keys()];
    this.#indexes = new Map(this.lines.map((line, index) => [line, index]));
    this.#states = [...configs].map(([line, config]) => this.#initialState(line, config));
    this.#held = new Set(this.lines.filter((line) => configs.get(line) !== undefined));
    this.descriptor = "chip" in source ? this.#take(source.chip) : source.descriptor;
  }

  /** Undefined for a line that was released. */
  config(line: number): LineConfig | undefined {
    return this.#held.has(line) ? this.#state(line).config : undefined;
  }

  get isFree(): boolean {
    return this.#held.size === 0;
  }

  get reportsEdges(): boolean {
    return this.#states.some(({ config }) => config?.direction === "input" && config.edges !== "none");
  }

  /**
   * Reconfigures some of the lines.
   *
   * @returns a function that undoes the change
   * @throws MeshError as `gpiodError`; nothing has changed, to the extent that the kernel guarantees it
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

  /** Lends an output to a thread until it is next written or configured here. */
  lend(line: number): LineAccess {
    this.#lent.add(line);
    return { descriptor: this.descriptor, index: this.#index(line) };
  }

  /** Releases a line. The caller must close the request once `isFree` is true. */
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

  /** Sets all levels atomically; the last level for a line wins. @throws MeshError as `gpiodError` */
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
    // The kernel reconfigures every line of the request, so preserve the current levels of lent lines.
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
    if (index === undefined) throw new RangeError(`GPIO${line} is not part of this request`);
    return index;
  }

  #state(line: number): LineState {
    return this.#states[this.#index(line)] ?? this.#initialState(line, idleInput);
  }

  #initialState(line: number, config: LineConfig | undefined): LineState {
    return lineState(config, this.#pulls.get(line));
  }

  #names(lines: readonly number[]): string {
    return lines.map((line) => `GPIO${line}`).join(", ");
  }
}
