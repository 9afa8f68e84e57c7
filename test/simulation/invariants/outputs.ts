import { challengesBy, effectsIn, situationsIn } from "../outputs/coverage.ts";
import { INPUTS, nameOn, SWITCHES } from "../outputs/house.ts";
import type { Breach } from "../outputs/model/breaches.ts";
import { verdictOf } from "../outputs/model/outputs.ts";
import { NodeChecker } from "../outputs/node-checker.ts";
import type { WatchedNode } from "../outputs/watched-node.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** Long enough after the faults for lost inputs to come back, and for overrides to end. */
const SETTLE_MS = 35_000;

/**
 * Each pin is what the model allows: at every change, just before every event, and every second. So an output is on only for a reason
 * that still holds, and interlocks, dead times and limits on times are kept. A device also reports the value that its pin has.
 *
 * The same model serves two more invariants. `blocks`: a blocked output is off from the moment in which its node can know of the
 * block. `trips`: a tripped output stays off until it is reset.
 */
export class OutputsFollowModel implements Invariant {
  readonly name = "outputs";
  readonly #nodes: readonly WatchedNode[];
  /** A node that has contradicted the model has none: it cannot be followed any further. */
  readonly #checkers = new Map<WatchedNode, NodeChecker>();
  readonly #counts = { checks: 0, on: 0, undecided: 0 };
  readonly #situations: Record<string, number> = {};
  #healedAtMs: number | undefined;

  constructor(nodes: readonly WatchedNode[]) {
    this.#nodes = nodes;
  }

  begin(): void {
    for (const node of this.#nodes) this.#checkers.set(node, new NodeChecker());
  }

  check(world: World): void {
    for (const [node, checker] of this.#checkers) {
      const breach = this.#follow(node, checker);
      const problem = breach?.text ?? wrongReport(node);
      if (problem === undefined) continue;
      const output = /m\d\d-\w+/.exec(problem)?.[0] ?? "";
      world.trace.add(
        world.clock.monotonic(),
        `reported: ${JSON.stringify(node.directory?.stateOf(output))}`,
      );
      world.violation(breach?.invariant ?? this.name, problem);
      this.#checkers.delete(node);
    }
  }

  *settled(world: World): Iterable<string> {
    const nowMs = world.clock.monotonic();
    this.#healedAtMs ??= nowMs;
    const open = this.#nodes.flatMap((node) =>
      node.isReady ? wrongInputs(node, this.#nodes) : `the pins of ${node.machine.name} are not ready`,
    );
    yield* open;
    if (nowMs - this.#healedAtMs < SETTLE_MS) yield "the outputs are still being watched";
    else if (open.length === 0)
      world.trace.add(nowMs, `outputs checked: ${JSON.stringify({ ...this.#counts, ...this.#situations })}`);
  }

  #follow(node: WatchedNode, checker: NodeChecker): Breach | undefined {
    for (const { atMs, happenings } of node.takeMoments()) {
      this.#count(effectsIn(happenings));
      const [before] = checker.states;
      if (before !== undefined) this.#count(happenings.flatMap((each) => challengesBy(before, each)));
      const breach = checker.follow(atMs, happenings);
      if (breach !== undefined)
        return { ...breach, text: `at ${(atMs / 1_000).toFixed(3)} s, ${breach.text}` };
    }
    const { states } = checker;
    if (node.isReady && states[0] !== undefined) this.#count(situationsIn(states[0]));
    for (const { isOn, name } of node.isReady ? (states[0]?.outputs.values() ?? []) : []) {
      const allowed = states.map((state) => {
        const output = state.outputs.get(name);
        const wanted = output && verdictOf(state, output).isOn;
        return wanted === true && state.nowMs < state.graceEndsAtMs ? undefined : wanted;
      });
      this.#counts.checks++;
      if (isOn) this.#counts.on++;
      if (allowed.some((value) => value !== isOn)) this.#counts.undecided++;
    }
    return undefined;
  }

  #count(situations: readonly string[]): void {
    for (const name of situations) this.#situations[name] = (this.#situations[name] ?? 0) + 1;
  }
}

function wrongReport(node: WatchedNode): string | undefined {
  for (const letter of SWITCHES) {
    const name = nameOn(node.machine, letter);
    const { reason, status, values } = node.directory?.stateOf(name) ?? {};
    if ((!node.isOn(letter) || node.isTakingOver) && status !== "ok") continue;
    if (
      node.directory === undefined ||
      (values?.["on"] === Number(node.isOn(letter)) && reason !== undefined)
    )
      continue;
    return `the pin of ${name} is ${node.isOn(letter) ? "on" : "off"}, but it reports ${JSON.stringify({ status, values, reason })}`;
  }
  return undefined;
}

/** The model goes by the inputs that reach a node, so this checks that they are the true ones. */
function wrongInputs({ directory, machine, room }: WatchedNode, nodes: readonly WatchedNode[]): string[] {
  const door = nameOn(machine, "door");
  const { closed = Number(room.isDoorClosed) } = directory?.stateOf(door).values ?? {};
  const differing = INPUTS.flatMap((input) => {
    const name = nameOn(machine, input);
    const valuesAt = (view: typeof directory): string => JSON.stringify(view?.stateOf(name).values);
    return nodes.flatMap((other) =>
      valuesAt(other.directory) === valuesAt(directory)
        ? []
        : `${other.machine.name} has old values of ${name}`,
    );
  });
  return closed === Number(room.isDoorClosed) ? differing : [`${door} reports the opposite of its wire`];
}
