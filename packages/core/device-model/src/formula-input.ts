import { errorMessage } from "@pi-controller/runtime";
import type { FormulaState, LiveFormula, LiveFormulaOptions, SavedWindows } from "./formula/live-formula.ts";
import { devicesInFormula, type FormulaUse, fillText, isDeviceName } from "./formula-names.ts";
import { Input, type InputComponents } from "./input.ts";

const MAX_SECONDS = 7 * 86_400;
/** An output cannot be switched on for less. */
const MIN_SECONDS = 0.05;

/** A device's channel or a formula. It has neither a value nor a problem while it starts. */
export type NumberInput = Readonly<Pick<Input, "problem" | "start" | "stop" | "text" | "value">>;

export interface FormulasOptions extends Pick<LiveFormulaOptions, "isFirst" | "staleAfterSeconds"> {
  /** Called whenever a value may have changed. */
  readonly onUpdate?: () => void;
}

let engine: typeof LiveFormula | undefined;

/** Loads the parser, after which formulas start at once. A formula does this by itself if necessary. */
export async function loadFormulas(): Promise<typeof LiveFormula> {
  engine ??= (await import("./formula/live-formula.ts")).LiveFormula;
  return engine;
}

/** Follows the formulas of a rule or a sequence. */
export class Formulas {
  readonly #components: InputComponents;
  readonly #inputs = new Map<string, NumberInput>();

  constructor(components: InputComponents, uses: readonly FormulaUse[], options: FormulasOptions = {}) {
    const { isFirst, onUpdate = () => {}, staleAfterSeconds } = options;
    this.#components = components;
    for (const { as, formula } of uses) {
      const input =
        as === undefined && isDeviceName(formula)
          ? new Input(
              components,
              { device: formula, use: "trigger", isFirst, staleAfterSeconds },
              { onValue: onUpdate, onLost: onUpdate },
            )
          : new FormulaInput(components, { formula, as, isFirst, staleAfterSeconds }, onUpdate);
      this.#inputs.set(keyOf({ formula, as }), input);
    }
  }

  get inputs(): NumberInput[] {
    return [...this.#inputs.values()];
  }

  /** Whether a formula has yet to get its first value or to time out. */
  get isStarting(): boolean {
    return this.inputs.some(({ problem, value }) => (value ?? problem) === undefined);
  }

  start(): void {
    for (const input of this.#inputs.values()) input.start();
  }

  stop(): void {
    for (const input of this.#inputs.values()) input.stop();
  }

  /** Zero without functions over a time. */
  get longestWindowMs(): number {
    return Math.max(0, ...this.#computed().map(([, { live }]) => live?.longestWindowMs ?? 0));
  }

  /** The recent values of the formulas that have functions over a time, as entries for `restoreWindows`. */
  saveWindows(): [key: string, saved: SavedWindows][] {
    return this.#computed().flatMap(([key, { live }]): [string, SavedWindows][] =>
      live !== undefined && live.longestWindowMs > 0 ? [[key, live.saveWindows()]] : [],
    );
  }

  /** Call it before `start`. @param atMs when they were saved, by this process's monotonic clock */
  restoreWindows(saved: Readonly<Record<string, SavedWindows>>, atMs: number): void {
    for (const [key, input] of this.#computed()) input.saved = saved[key] && { ...saved[key], atMs };
  }

  #computed(): [string, FormulaInput][] {
    return [...this.#inputs].filter(
      (entry): entry is [string, FormulaInput] => entry[1] instanceof FormulaInput,
    );
  }

  get(use: FormulaUse): NumberInput | undefined {
    return this.#inputs.get(keyOf(use));
  }

  /** Undefined while it is unknown. */
  numberOf(formula: number | string): number | undefined {
    return typeof formula === "number" ? formula : this.get({ formula })?.value;
  }

  /** A formula's result is limited to a week, and one that is negative or too short counts as zero. Undefined while it is unknown. */
  secondsOf(formula: number | string): number | undefined {
    if (typeof formula === "number") return formula;
    const seconds = this.get({ formula, as: "duration" })?.value;
    if (seconds === undefined) return undefined;
    return seconds < MIN_SECONDS ? 0 : Math.min(seconds, MAX_SECONDS);
  }

  /**
   * Puts values in place of `{…}`. Braces that name no device stay, because they may be plain text. So do those that
   * name a device which the text's author may not see.
   */
  fill(text: string, maySee: (device: string) => boolean): string {
    return fillText(text, (formula) => {
      const devices = devicesInFormula(formula).filter(
        (name) => this.#components.devices.get(name) !== undefined,
      );
      return devices.length > 0 && devices.every(maySee)
        ? (this.get({ formula })?.text ?? "unknown")
        : undefined;
    });
  }
}

function keyOf({ as, formula }: FormulaUse): string {
  return `${as} ${formula}`;
}

/** Loads the parser when it starts, so that a peer whose rules have no formulas never does. */
class FormulaInput implements NumberInput {
  saved: Parameters<LiveFormula["start"]>[0];
  readonly #components: InputComponents;
  readonly #options: LiveFormulaOptions;
  readonly #onUpdate: () => void;
  live: LiveFormula | undefined;
  #unloaded: FormulaState = {};
  #isStopped = false;

  constructor(components: InputComponents, options: LiveFormulaOptions, onUpdate: () => void) {
    this.#components = components;
    this.#options = options;
    this.#onUpdate = onUpdate;
  }

  get value(): number | undefined {
    return this.live?.state.value;
  }

  get problem(): string | undefined {
    return (this.live?.state ?? this.#unloaded).problem;
  }

  get text(): string | undefined {
    return this.live?.text;
  }

  start(): void {
    if (this.#isStopped) return;
    if (engine !== undefined) {
      this.live = new engine(this.#components, this.#options, this.#onUpdate);
      this.live.start(this.saved);
      return;
    }
    loadFormulas().then(
      () => this.start(),
      (error: unknown) => {
        this.#unloaded = { problem: `Could not load formulas: ${errorMessage(error)}` };
        if (!this.#isStopped) this.#onUpdate();
      },
    );
  }

  stop(): void {
    this.#isStopped = true;
    this.live?.stop();
  }
}
