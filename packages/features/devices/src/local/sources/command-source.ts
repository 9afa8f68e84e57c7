import type { DeviceState } from "@pi-controller/device-model";
import { errorMessage, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type PayloadFields, parsePayload } from "@pi-controller/schema/payload";
import type { CommandResult, SensorCommand } from "../../ports.ts";
import { commandOf, commandsIn } from "../../sensor-command.ts";
import { type Driver, type DriverComponents, failedState, problemOf, timestamp } from "../driver.ts";
import { Reliability } from "../reliability.ts";
import {
  describeMissing,
  describeRefusals,
  type PayloadReading,
  quoted,
  readPayload,
} from "./payload-reader.ts";
import { calibrated } from "./reading.ts";

const RETRY_MS = 1_000;
/** The jobs feature may start later than the devices. */
const QUIET_ATTEMPTS = 30;

/** A sensor that reads the output of a command. It only listens: a job runs the command, if a user has signed it. */
export class CommandSource implements Driver {
  readonly #components: DriverComponents;
  readonly #stopped = new AbortController();
  /** By channel, before calibration. */
  readonly #lastValues = new Map<string, number>();

  constructor(components: DriverComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {
    const { logger, network, record } = this.#components;
    const command = commandOf(record.name, network.self, record.settings);
    if (command === undefined) throw new MeshError("FAILED_PRECONDITION", "It has no command");
    this.#listen(command).catch((error: unknown) => {
      if (!this.#stopped.signal.aborted)
        logger.error({ error, device: record.name }, "Failed to follow a command");
    });
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #listen(command: SensorCommand): Promise<never> {
    const { clock, now, report } = this.#components;
    const { signal } = this.#stopped;
    const reliability = new Reliability(command.intervalSeconds * 1_000);
    for (let attempt = 1; ; attempt++) {
      try {
        for await (const result of (await commandsIn(this.#components)).follow(command, signal)) {
          signal.throwIfAborted();
          const state = this.#stateOf(result);
          const warning = reliability.noteRead(state.problem, clock.monotonic());
          report(warning === undefined ? state : { ...state, warning });
          attempt = 1;
        }
      } catch (error) {
        signal.throwIfAborted();
        if (attempt === QUIET_ATTEMPTS)
          report(failedState(`The command's output cannot be read: ${errorMessage(error)}`, now()));
      }
      await sleep(clock, RETRY_MS, signal);
    }
  }

  #stateOf(result: CommandResult): DeviceState {
    const { now, record, saved } = this.#components;
    if ("problem" in result) return failedState(result.problem, now());
    const stored = saved.get(record.id);
    const { notations, refusals, values } = this.#read(parsePayload(result.output));
    if (values.size === 0) return failedState(this.#explain(result.maskedOutput), now());
    saved.setInPassing(record.id, { ...stored, notations });
    for (const [channel, value] of values) this.#lastValues.set(channel, value);
    const entries = [...values].map(
      ([name, value]) => [name, calibrated(record.settings, name, value)] as const,
    );
    return {
      status: "ok",
      values: Object.fromEntries(entries),
      at: timestamp(now() - result.ageMs),
      ...(refusals.size > 0 && { warning: problemOf(this.#explain(result.maskedOutput)) }),
    };
  }

  #read(fields: PayloadFields): PayloadReading {
    const { record, saved } = this.#components;
    return readPayload(record.settings, fields, {
      notations: saved.get(record.id).notations,
      values: this.#lastValues,
    });
  }

  /** The explanation quotes the output, so it comes from the copy without secrets. */
  #explain(maskedOutput: string): string {
    const { record } = this.#components;
    if (maskedOutput.trim() === "") return "The command printed nothing";
    const fields = parsePayload(maskedOutput);
    const reading = this.#read(fields);
    return reading.refusals.size > 0
      ? `In the command's output, ${describeRefusals(reading.refusals)}`
      : `The command printed ${quoted(maskedOutput)}, which has ${describeMissing(record.settings, fields, reading)}`;
  }
}
