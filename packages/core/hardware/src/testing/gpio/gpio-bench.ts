import { expect } from "vitest";
import type { Edge, GpioDriver, GpioFeatures, LineConfig } from "../../gpio/gpio-driver.ts";
import { type PowerUpPulls, powerUpPulls } from "../../header/header.ts";
import { headerOf } from "../../header/header-of.ts";
import type { Level } from "../../schemas/pin.ts";

export const piPulls: PowerUpPulls = powerUpPulls(headerOf({ family: "pi-4", gpioChips: [] }));

/** An adapter under contract test, with its real or simulated hardware. */
export interface GpioUnderTest {
  /** Created with `piPulls`, and not yet started. */
  readonly driver: GpioDriver;
  /** BCM numbers of at least four unused lines, some up to 8 and some above. */
  readonly lines: readonly number[];
  /**
   * Drives a line externally, as if through a resistor; null releases it. Resolves once the chip has seen the change.
   */
  drive(line: number, level: Level | null): Promise<void> | void;
  /** Reads the physical level, bypassing the driver. */
  level(line: number): Promise<Level> | Level;
  /** Has another program claim a line, under the returned name. Omitted if the adapter has no line ownership. */
  takeElsewhere?(line: number): Promise<{ readonly consumer: string; release(): Promise<void> | void }>;
  /** Cleans up after the driver has stopped. */
  stop(): Promise<void> | void;
}

/** A default input configuration, with overrides. */
export const input = (config: Partial<LineConfig & { direction: "input" }> = {}): LineConfig => ({
  direction: "input",
  pull: "none",
  activeLow: false,
  edges: "none",
  debounceMs: 0,
  ...config,
});

/** A default output configuration, with overrides. */
export const output = (
  level: Level,
  config: Partial<LineConfig & { direction: "output" }> = {},
): LineConfig => ({
  direction: "output",
  activeLow: false,
  drive: "push-pull",
  level,
  ...config,
});

/** For each feature, a configuration that requires it. */
const needing: Readonly<Record<keyof GpioFeatures, LineConfig>> = {
  pulls: input({ pull: "up" }),
  openDrain: output("low", { drive: "open-drain" }),
  openSource: output("low", { drive: "open-source" }),
  debounce: input({ debounceMs: 10 }),
  edges: input({ edges: "both" }),
};

/** Shared fixture for the contract tests: the current adapter, four of its lines, and the reported edges. */
export class GpioBench {
  readonly #make: () => Promise<GpioUnderTest>;
  #subject: GpioUnderTest | undefined;
  #seen: Edge[] = [];

  constructor(make: () => Promise<GpioUnderTest>) {
    this.#make = make;
  }

  /** Before each case. */
  async setUp(): Promise<void> {
    this.#subject = await this.#make();
    const seen: Edge[] = [];
    this.#seen = seen;
    await this.driver.start(AbortSignal.timeout(10_000));
    this.driver.observe((edges) => seen.push(...edges));
  }

  async tearDown(): Promise<void> {
    await this.driver.stop();
    await this.subject.stop();
  }

  get subject(): GpioUnderTest {
    if (this.#subject === undefined) throw new Error("there is no adapter between two cases");
    return this.#subject;
  }

  get driver(): GpioDriver {
    return this.subject.driver;
  }

  get a(): number {
    return this.#line(0);
  }

  get b(): number {
    return this.#line(1);
  }

  get c(): number {
    return this.#line(2);
  }

  get d(): number {
    return this.#line(3);
  }

  /** All edges since the case began. */
  get seen(): readonly Edge[] {
    return this.#seen;
  }

  readonly configure = (...lines: (readonly [number, LineConfig])[]): Promise<void> =>
    this.driver.configure(new Map(lines));

  readonly levels = (...lines: number[]): Promise<Level[]> =>
    Promise.all(lines.map(async (line) => this.subject.level(line)));

  readonly edgesOf = (line: number): readonly Edge[] => this.#seen.filter((edge) => edge.line === line);

  readonly seenSoFar = (): readonly string[] => this.#seen.map(({ line, level }) => `${line} ${level}`);

  /** Drives the line to each level in turn. */
  readonly move = async (line: number, ...to: Level[]): Promise<void> => {
    for (const level of to) await this.subject.drive(line, level);
  };

  readonly soon = <T>(look: () => T): ReturnType<typeof expect.poll<T>> =>
    expect.poll(look, { timeout: 5_000, interval: 5 });

  /** Wraps a test of an optional feature. An adapter without the feature must reject a configuration that needs it. */
  readonly needs = (feature: keyof GpioFeatures, test: () => Promise<void>) => async () => {
    if (this.driver.features[feature]) return test();
    const refused = this.configure([this.a, needing[feature]]);
    return expect(refused).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
  };

  #line(index: number): number {
    const line = this.subject.lines[index];
    if (line === undefined) throw new Error("the contract needs four lines");
    return line;
  }
}
