import { contextOf } from "@pi-controller/pins/testing";
import { pick, type Random, randomInteger, shuffle, type Timer } from "@pi-controller/runtime";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { Workload } from "./workload.ts";

/** An accepted operation, with the machine of each step, keyed by the name of the thing that it creates. */
export interface StartedOperation {
  readonly id: string;
  readonly by: SimulatedMachine;
  readonly things: ReadonlyMap<string, SimulatedMachine>;
}

const MAX_STEPS = 5;

/** People start operations of a few steps, some of which fail, and cancel some. */
export class OperationStarts implements Workload {
  readonly name = "operations";
  readonly started: StartedOperation[] = [];
  readonly #options: { readonly intervalMs: number };
  #timer: Timer | undefined;
  #count = 0;

  constructor(options: { readonly intervalMs: number }) {
    this.#options = options;
  }

  begin(world: World): void {
    const random = world.random("operations");
    const again = () => {
      this.#timer = world.clock.setTimer(
        () => {
          this.#act(world, random);
          again();
        },
        this.#options.intervalMs * (0.5 + random.next()),
      );
    };
    again();
  }

  end(): void {
    this.#timer?.cancel();
  }

  #act(world: World, random: Random): void {
    const running = world.machines.filter(({ isRunning }) => isRunning);
    const machine = pick(random, running);
    const peer = machine?.peer;
    if (machine === undefined || peer === undefined) return;
    const { operations } = peer.core;
    const last = this.started.at(-1);
    if (last !== undefined && random.next() < 0.25) {
      // Refused when it has ended, or has not come here yet.
      operations.cancel(last.id, contextOf()).catch(() => undefined);
      return;
    }
    const number = ++this.#count;
    const breaks = random.next() < 0.2 ? randomInteger(random, MAX_STEPS) : -1;
    const targets = shuffle(random, running).slice(0, 1 + randomInteger(random, MAX_STEPS));
    const nameOf = (index: number) => `thing-${number}-${index}`;
    const steps = targets.map(({ id }, index) => ({
      id: `make-${index}`,
      node: id,
      action: "things.make",
      input: { name: nameOf(index), breaks: index === breaks },
      title: "Make a thing",
      after: index > 0 && random.next() < 0.5 ? [`make-${index - 1}`] : [],
    }));
    const plan = {
      kind: "things.create",
      title: `Make things ${number}`,
      subject: { type: "things", id: String(number) },
      steps,
      remarks: [],
      access: { verb: "create", resource: "clusters" },
      onFailure: "undo",
    } as const;
    const things = new Map(targets.map((target, index) => [nameOf(index), target] as const));
    operations.start(plan, contextOf()).then(
      ({ id }) => this.started.push({ id, by: machine, things }),
      // Nothing was promised.
      () => undefined,
    );
  }
}
