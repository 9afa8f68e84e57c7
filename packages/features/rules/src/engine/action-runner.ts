import type { Actor, DeviceCommand } from "@pi-controller/device-model";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { alertPage } from "../alert-page.ts";
import { type ActionOf, isCommandWord, isOff } from "../contract/index.ts";
import { describeRule } from "../describe.ts";
import type { StoredRule } from "../node/rule-file.ts";
import { type RuleComponents, refusalReason } from "./running-rule.ts";

export interface ActionComponents extends RuleComponents {
  /** A job was submitted, or was refused for a reason that will not go away by itself. */
  readonly onJob: (job: string, refusal: string | undefined) => void;
}

interface Components extends ActionComponents {
  /** The value of a number device. */
  readonly numberOf: (device: string) => number | undefined;
}

const PASSING_ERRORS: readonly string[] = [
  "CANCELLED",
  "DEADLINE_EXCEEDED",
  "RESOURCE_EXHAUSTED",
  "UNAVAILABLE",
];

/** Carries out single actions of a triggered rule, and records their failures. */
export class ActionRunner {
  /** The error from the rule's last firing. */
  failure: string | undefined;
  readonly #components: Components;
  readonly #record: StoredRule;

  constructor(components: Components, record: StoredRule) {
    this.#components = components;
    this.#record = record;
  }

  get actor(): Actor {
    return { type: "rule", name: this.#record.spec.name };
  }

  /** The device gets the command in this turn of the event loop. Resolves to whether it was accepted, and never rejects. */
  async set({ device, forSeconds, value }: Omit<ActionOf<"set">, "type">): Promise<boolean> {
    const resolved =
      typeof value === "number" || isCommandWord(value) ? value : this.#components.numberOf(value);
    if (resolved === undefined) {
      this.#fail(`Could not set ${device}: the value of ${value} is unknown`);
      return false;
    }
    // Only an abort or `onStale` switches a cover on or off. Its safe state is to stand still.
    const cover =
      resolved === "on" || resolved === "off" ? this.#components.devices.get(device)?.cover : undefined;
    if (cover?.canStop === false) return false;
    const command: DeviceCommand = { value: cover === undefined ? resolved : "stop", forSeconds };
    try {
      await this.#components.devices.operate(device, command, this.actor);
      return true;
    } catch (error) {
      // The output's state already shows an emergency stop, a fault or a block for as long as that lasts.
      const problem = refusalReason(this.#components, device);
      if (problem === undefined) this.#fail(failureText(`set ${device}`, error));
      else if (!isOff(resolved)) this.#components.onOutcome("failed", problem);
      return false;
    }
  }

  /** In a later turn of the event loop, so that a job or an alert cannot delay an output. */
  sendSoon(action: ActionOf<"alert" | "job">, detail: string | undefined): void {
    this.#components.clock.setTimer(() => this.#send(action, detail), 0);
  }

  #send(action: ActionOf<"alert" | "job">, detail: string | undefined): void {
    const { alerts, devices, nodes } = this.#components;
    const { spec } = this.#record;
    if (action.type === "job") {
      void this.#runJob(action.job);
      return;
    }
    const names = { device: (name: string) => devices.get(name), node: (id: string) => nodes.nameOf(id) };
    const text = [
      action.text ?? `Rule ${spec.displayName ?? spec.name}: ${describeRule(spec, names)}`,
      detail,
    ]
      .filter(Boolean)
      .join("\n");
    this.#attempt(
      "send the alert",
      alerts.send({ severity: action.severity, title: action.title, text, page: alertPage(spec.name) }),
    );
  }

  async #runJob(job: string): Promise<void> {
    const { caughtUp, jobs, onJob } = this.#components;
    // Right after a start, the rule may yet turn out to come from an old card.
    await caughtUp;
    if (this.#record.isOutdated === true) return;
    try {
      await jobs.run(job, this.#record.jobGrants[job] ?? "");
      onJob(job, undefined);
    } catch (error) {
      this.#fail(failureText(`run the job ${job}`, error));
      if (!(error instanceof MeshError && PASSING_ERRORS.includes(error.code))) onJob(job, this.failure);
    }
  }

  #attempt(what: string, work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#fail(failureText(what, error)));
  }

  #fail(failure: string): void {
    this.failure = failure;
    this.#components.onOutcome("failed", failure);
  }
}

function failureText(what: string, error: unknown): string {
  const hasLapsed = error instanceof MeshError && error.code === "UNAUTHENTICATED";
  const advice = hasLapsed ? ". Save the rule again, or run pictl signatures renew" : "";
  return `Could not ${what}: ${errorMessage(error)}${advice}`;
}
