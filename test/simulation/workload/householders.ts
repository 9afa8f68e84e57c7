import {
  createDevice,
  type DeviceSettings,
  deleteDevice,
  setDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import { clearStop, clearStopOfAll, stopAllPins, stopPins } from "@pi-controller/pins/contract";
import { contextOf, rivals } from "@pi-controller/pins/testing";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { createRule, deleteRule, disableRule, enableRule, updateRule } from "@pi-controller/rules/contract";
import { pick, type Random, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { revisionOf, userNamesOf } from "../outputs/home-features.ts";
import { between, CONTACT_GPIO, nameOn, SWITCHES } from "../outputs/house.ts";
import type { NodeEvent, SwitchSettings } from "../outputs/model/events.ts";
import type { WatchedNode } from "../outputs/watched-node.ts";
import { oneOf, someAction, someRule, someSensor, someSwitch, someTimeRule } from "../outputs/wishes.ts";
import type { World } from "../world/world.ts";
import type { Workload } from "./workload.ts";

const RULES = ["r1", "r2", "r3", "r4"] as const;
const TIME_RULES = ["t1", "t2", "t3"] as const;
/** A process that was killed never answers. */
const GIVE_UP_MS = 12_000;

/** People who set up, change and operate the devices and rules of each node, stop outputs, and remove users. */
export class Householders implements Workload {
  readonly name = "householders";
  readonly #nodes: readonly WatchedNode[];
  readonly #people: Householder[] = [];

  constructor(nodes: readonly WatchedNode[]) {
    this.#nodes = nodes;
  }

  begin(world: World): void {
    this.#people.push(...this.#nodes.map((node) => new Householder(world, node)));
    for (const person of this.#people) person.begin();
  }

  end(): void {
    for (const person of this.#people) person.isDone = true;
  }
}

/** Works through one node, and on its devices only. A request then takes effect at a known moment. */
class Householder {
  isDone = false;
  readonly #world: World;
  readonly #node: WatchedNode;
  readonly #random: Random;
  readonly #switches = new Map<string, SwitchSettings>();

  constructor(world: World, node: WatchedNode) {
    this.#world = world;
    this.#node = node;
    this.#random = world.random(`householder ${node.machine.name}`);
  }

  begin(): void {
    void this.#setUp().then(() => this.#every(6_000, () => this.#edit()));
    void this.#every(5_000, async () => this.#operate());
    void this.#every(9_000, async () => this.#node.setDoor(!this.#node.room.isDoorClosed));
    void this.#every(110_000, () => this.#stopForAWhile());
    void this.#every(130_000, () => this.#removeUser());
  }

  async #every(meanMs: number, act: () => Promise<unknown>): Promise<void> {
    for (;;) {
      await sleep(this.#world.clock, between(this.#random, 100, 2 * meanMs));
      if (this.isDone) return;
      await act();
    }
  }

  async #setUp(): Promise<void> {
    const steps = [
      () => this.#saveSensor(),
      () => this.#saveContact(),
      ...SWITCHES.map((letter) => () => this.#saveSwitch(letter)),
      ...[...RULES, ...TIME_RULES].map((name) => () => this.#saveRule(name)),
    ];
    for (const step of steps) {
      do await sleep(this.#world.clock, between(this.#random, 100, 500));
      while (!this.#node.isReady && !this.isDone);
      if (!this.isDone) await step();
    }
  }

  #edit(): Promise<unknown> {
    const random = this.#random;
    const letter = oneOf(random, SWITCHES);
    const rule = oneOf(random, [...RULES, ...RULES, ...TIME_RULES]);
    const name = nameOn(this.#node.machine, rule);
    const author = this.#someAuthor();
    const chance = random.next();
    if (chance < 0.3) return this.#saveRule(rule);
    if (chance < 0.42) return this.#changeRule(enableRule, { name }, { type: "rule-enabled", name, author });
    if (chance < 0.48) return this.#changeRule(disableRule, { name }, { type: "rule-disabled", name });
    if (chance < 0.52) return this.#changeRule(deleteRule, { name }, { type: "rule-deleted", name });
    // Changes of devices wait for the pins, and would then take effect at an unknown moment.
    if (!this.#node.isReady) return Promise.resolve();
    if (chance < 0.75) return this.#saveSwitch(letter);
    if (chance < 0.9) return this.#saveSensor();
    if (chance < 0.95) return this.#saveContact();
    return this.#deleteDevice(oneOf(random, [letter, letter, "air", "door"]));
  }

  #operate(): void {
    const action = someAction(this.#random, nameOn(this.#node.machine, oneOf(this.#random, SWITCHES)));
    if (!this.#node.isReady) return;
    this.#node.note({ type: "command", action });
    void this.#call(setDevice, { name: action.device, value: action.value, forSeconds: action.forSeconds });
  }

  async #saveSwitch(letter: (typeof SWITCHES)[number]): Promise<void> {
    const name = nameOn(this.#node.machine, letter);
    const settings = someSwitch(
      this.#random,
      letter,
      nameOn(this.#node.machine, "group"),
      this.#switches.get(name),
    );
    if (!(await this.#saveDevice(name, { kind: "switch", ...settings }))) return;
    this.#switches.set(name, settings);
    this.#node.note({ type: "switch-saved", name, settings });
  }

  #saveSensor(): Promise<boolean> {
    const name = nameOn(this.#node.machine, "air");
    const wasFahrenheit = this.#node.directory?.get(name)?.channels[0]?.unit === "°F";
    return this.#saveDevice(
      name,
      someSensor(this.#random, this.#random.next() < (wasFahrenheit ? 0.4 : 0.25)),
    );
  }

  #saveContact(): Promise<boolean> {
    const debounceMs = between(this.#random, 10, 80);
    return this.#saveDevice(nameOn(this.#node.machine, "door"), {
      kind: "contact",
      gpio: CONTACT_GPIO,
      debounceMs,
    });
  }

  async #saveDevice(name: string, settings: DeviceSettings): Promise<boolean> {
    const { directory, machine } = this.#node;
    const given = JSON.parse(JSON.stringify(settings)) as DeviceSettings;
    if (
      directory?.get(name) !== undefined &&
      (await this.#call(updateDevice, { name, replace: true, ...given }))
    )
      return true;
    // After an old card, a device can be listed and yet have to be created.
    return this.#node.isReady && this.#call(createDevice, { name, node: machine.id, ...given });
  }

  async #deleteDevice(what: string): Promise<void> {
    const name = nameOn(this.#node.machine, what);
    if (await this.#call(deleteDevice, { name })) this.#node.note({ type: "switch-deleted", name });
  }

  async #saveRule(what: string): Promise<void> {
    const { directory, machine } = this.#node;
    const random = this.#random;
    const name = nameOn(machine, what);
    const source = random.next() < 0.65 ? machine : (pick(random, this.#world.machines) ?? machine);
    const sensor = nameOn(source, "air");
    const outputs = SWITCHES.map((letter) => nameOn(machine, letter));
    const unit = directory?.get(sensor)?.channels[0]?.unit ?? "";
    const spec = what.startsWith("t")
      ? someTimeRule(random, name, outputs, machine.clock.now())
      : someRule(random, name, { outputs, sensor, unit, contact: nameOn(source, "door") });
    const event = { type: "rule-saved", spec, author: this.#someAuthor() } as const;
    await this.#changeRule(revisionOf(machine, name) === undefined ? createRule : updateRule, spec, event);
  }

  /** The change counts from when it is on the disk. Its answer can come seconds later, or never. */
  async #changeRule<Input extends z.ZodObject>(
    procedure: ProcedureDefinition<Input>,
    input: z.input<Input> & { readonly name: string },
    event: NodeEvent,
  ): Promise<void> {
    const node = this.#node;
    const before = revisionOf(node.machine, input.name);
    node.onRulesWritten = () => {
      if (revisionOf(node.machine, input.name) === before) return;
      node.onRulesWritten = () => {};
      node.note(event);
    };
    await this.#call(procedure, input, "author" in event ? event.author : "ada");
    node.onRulesWritten = () => {};
  }

  #someAuthor(): string {
    const { peer } = this.#node.machine;
    return (peer && pick(this.#random, userNamesOf(peer.core))) ?? "ada";
  }

  async #stopForAWhile(): Promise<void> {
    const { id } = this.#node.machine;
    const isOfAll = this.#random.next() < 0.4;
    await (isOfAll
      ? this.#call(stopAllPins, { reason: "simulated" })
      : this.#call(stopPins, { id, reason: "simulated" }));
    do await sleep(this.#world.clock, between(this.#random, 200, 12_000));
    while (!(await (isOfAll ? this.#call(clearStopOfAll, {}) : this.#call(clearStop, { id }))));
  }

  async #removeUser(): Promise<void> {
    const { isRunning, peer } = this.#node.machine;
    const name = oneOf(this.#random, rivals);
    const trust = isRunning ? peer?.core.trust : undefined;
    const user = [...(trust?.view.users.values() ?? [])].find((each) => each.name === name);
    if (trust === undefined || user === undefined) return;
    const { version: _version, issuedAt: _issuedAt, ...draft } = user;
    await trust.publish([trust.sign({ ...draft, deleted: true }, [this.#world.founding.authority])]);
  }

  /** @returns whether it succeeded */
  async #call<Input extends z.ZodObject>(
    procedure: ProcedureDefinition<Input>,
    input: z.input<Input>,
    user = "ada",
  ): Promise<boolean> {
    const { clock, trace } = this.#world;
    const { isRunning, name, peer } = this.#node.machine;
    if (!isRunning || peer === undefined) return false;
    const answered = peer.core.procedures.call(procedure, input, contextOf(user)).then(
      () => true,
      (error: unknown) => {
        if (!(error instanceof MeshError) || error.code === "INTERNAL") throw error;
        trace.add(clock.monotonic(), `${name} refuses ${procedure.name}: ${error.message}`);
        return false;
      },
    );
    return Promise.race([answered, sleep(clock, GIVE_UP_MS).then(() => false)]);
  }
}
