import type { DeviceDirectory } from "@pi-controller/device-model";
import { LiveFormula, type LiveFormulaOptions } from "@pi-controller/device-model/live-formula";
import { SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { DevicesContext, DevicesPorts } from "../../ports.ts";
import { type Driver, type DriverComponents, failedState, timestamp } from "../driver.ts";
import { needsNewAuthor } from "../edit.ts";
import { FormulaTotals } from "./formula-totals.ts";
import { describeUnitChange, inputUnitsOf, unitChanges } from "./input-units.ts";

/** A steady value is reported again, which keeps its time fresh and gets its long windows saved. */
const REPEAT_MS = 60_000;
/** A power cut loses this much of a long window. Shorter windows are only saved when the peer stops, to spare the card. */
const SAVE_EVERY_MS = 3_600_000;
const LONG_WINDOW_MS = 6 * 3_600_000;
const LACKS_RIGHTS =
  "Its author may no longer see all of its inputs, or has had their access stolen. Save it again to run it with your own rights";

interface Components
  extends DriverComponents,
    Pick<DevicesContext, "timeZone" | "trust">,
    Pick<DevicesPorts, "userMay"> {
  readonly devices: Pick<DeviceDirectory, "get" | "nameOf" | "observe" | "stateOf" | "watch">;
}

/** Computes a sensor's value from other devices. */
export class FormulaSource implements Driver {
  readonly #components: Components;
  readonly #formula: LiveFormula;
  readonly #totals: FormulaTotals;
  readonly #repeat: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  #shownProblem: string | undefined;
  #savedAtMs = 0;
  /** Why it has to be saved again. */
  #suspension: string | undefined;

  constructor(components: Components) {
    const { name, settings } = components.record;
    const options: LiveFormulaOptions = {
      formula: settings.formula ?? "",
      self: name,
      isFirst: true,
      resumeTotals: (totals) => this.#totals.resume(totals),
    };
    this.#components = components;
    this.#totals = new FormulaTotals(components);
    this.#formula = new LiveFormula(components, options, () => this.#report());
    this.#repeat = new SingleTimer(components.clock, () => this.#report());
  }

  async start(): Promise<void> {
    const { clock, devices, trust } = this.#components;
    this.#savedAtMs = clock.monotonic();
    this.#startFormula();
    // After the formula's own observer, so that the end of a suspension shows no value in the wrong unit.
    this.#subscriptions.add(
      devices.observe(() => this.#review()),
      trust.observe(() => this.#review()),
    );
    this.#review();
  }

  stop(): void {
    this.#subscriptions.end();
    this.#repeat.cancel();
    this.#formula.stop();
    if (this.#formula.longestWindowMs > 0) this.#save("setInPassing");
  }

  /** A Pi's clock stands still while it is off, so the saved windows age once more when the time is confirmed. */
  #startFormula(): void {
    const { clock, now, record, saved, trust } = this.#components;
    const { formula } = saved.get(record.id);
    if (formula === undefined) return this.#formula.start();
    const savedAtMs = (): number => clock.monotonic() - Math.max(0, now() - formula.wallMs);
    const assumedMs = savedAtMs();
    this.#formula.start({ ...formula, atMs: assumedMs });
    if (trust.clock.isKnown()) return;
    const unobserve = trust.clock.observe(() => {
      if (!trust.clock.isKnown()) return;
      unobserve();
      this.#formula.backdate(assumedMs, Math.max(0, assumedMs - savedAtMs()));
    });
    this.#subscriptions.add(unobserve);
  }

  #review(): void {
    const before = this.#suspension;
    this.#suspension = needsNewAuthor(this.#components, this.#components.record)
      ? LACKS_RIGHTS
      : this.#checkUnits();
    if (this.#suspension !== before) this.#report();
  }

  /** Saves the unit of each input that it sees for the first time. @returns the problem, if a unit has changed since */
  #checkUnits(): string | undefined {
    const { devices, record, saved } = this.#components;
    const { inputUnits = {}, ...others } = saved.get(record.id);
    const current = inputUnitsOf(devices, record.settings.formula);
    if (Object.keys(current).some((input) => !Object.hasOwn(inputUnits, input))) {
      saved.set(record.id, { ...others, inputUnits: { ...current, ...inputUnits } });
      void saved.saveNow();
    }
    return unitChanges(inputUnits, current).map((change) =>
      describeUnitChange(change, this.#components.devices),
    )[0];
  }

  #report(): void {
    if (this.#suspension !== undefined) {
      this.#reportProblem(this.#suspension);
      return;
    }
    const { clock, devices, now, record, report } = this.#components;
    const { lostInput, problem, value: result } = this.#formula.state;
    const value = this.#totals.save(result);
    const [channel] = record.channels;
    if (value === undefined || channel === undefined) {
      // Whoever sees this sensor may not be allowed to see its input's own problem.
      this.#reportProblem(
        lostInput === undefined ? problem : `Its input ${devices.nameOf(lostInput)} has no value`,
      );
      return;
    }
    const { inputsAt, longestWindowMs } = this.#formula;
    const values = { [channel.name]: channel.type === "binary" ? Number(value !== 0) : value };
    this.#shownProblem = undefined;
    this.#repeat.ensure(REPEAT_MS);
    if (longestWindowMs >= LONG_WINDOW_MS && clock.monotonic() - this.#savedAtMs >= SAVE_EVERY_MS)
      this.#save("set");
    report({ status: "ok", values, at: timestamp(now()), ...(inputsAt !== undefined && { inputsAt }) });
  }

  /** @param problem undefined while it waits for its first readings */
  #reportProblem(problem: string | undefined): void {
    if (problem === undefined || problem === this.#shownProblem) return;
    this.#shownProblem = problem;
    this.#components.report(failedState(problem, this.#components.now()));
  }

  #save(how: "set" | "setInPassing"): void {
    const { clock, now, record, saved } = this.#components;
    this.#savedAtMs = clock.monotonic();
    saved[how](record.id, {
      ...saved.get(record.id),
      formula: { ...this.#formula.saveWindows(), wallMs: now() },
    });
  }
}
