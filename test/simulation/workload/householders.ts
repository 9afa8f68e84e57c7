import { deleteDevice, setDevice } from "@pi-controller/devices/contract";
import { clearStop, clearStopOfAll, stopAllPins, stopPins } from "@pi-controller/pins/contract";
import { rivals } from "@pi-controller/pins/testing";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { createRule, deleteRule, disableRule, enableRule, updateRule } from "@pi-controller/rules/contract";
import { pick, type Random, sleep } from "@pi-controller/runtime";
import type * as z from "zod";
import { Appliances } from "../outputs/appliances.ts";
import {
  extended,
  type Inputs,
  type Surroundings,
  someAlarmRule,
  someBlockingRule,
  someBlocks,
  someKeeps,
  someSequence,
  someStandingRule,
} from "../outputs/condition-wishes.ts";
import { storedRule, userNamesOf } from "../outputs/home-features.ts";
import { between, CONTACT_GPIO, nameOn, SHARED_RULE, SWITCHES } from "../outputs/house.ts";
import type { NodeEvent, RuleSpec, SwitchSettings } from "../outputs/model/events.ts";
import { NodeClient } from "../outputs/node-client.ts";
import { Protections } from "../outputs/protections.ts";
import type { WatchedNode } from "../outputs/watched-node.ts";
import {
  oneOf,
  someAction,
  someRule,
  someSensor,
  someSwitch,
  someTemperature,
  someTimeRule,
} from "../outputs/wishes.ts";
import type { World } from "../world/world.ts";
import type { Workload } from "./workload.ts";

const RULES = ["r1", "r2", "r3", "r4"] as const;
const TIME_RULES = ["t1", "t2", "t3"] as const;
const STANDING_RULES = ["s1", "s2"] as const;
const BLOCKING_RULES = ["b1", "b2", "b3"] as const;
/** Each is the only rule that sets its device. */
const APPLIANCE_RULES = ["for-climate", "for-shutter", "for-garage"] as const;
const ALL_RULES = [
  ...RULES,
  ...STANDING_RULES,
  ...BLOCKING_RULES,
  ...APPLIANCE_RULES,
  "alarm",
  "programme",
  ...TIME_RULES,
] as const;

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
  readonly #client: NodeClient;
  readonly #appliances: Appliances;
  readonly #switches = new Map<string, SwitchSettings>();

  constructor(world: World, node: WatchedNode) {
    this.#world = world;
    this.#node = node;
    this.#random = world.random(`householder ${node.machine.name}`);
    this.#client = new NodeClient(world, node);
    this.#appliances = new Appliances(node, this.#client, this.#random);
  }

  begin(): void {
    const protections = new Protections(this.#node, this.#client, this.#random);
    void this.#every(10_000, () => protections.reset());
    void this.#every(15_000, () => protections.lift());
    void this.#setUp().then(() => this.#every(4_500, () => this.#edit()));
    void this.#every(2_500, () => this.#appliances.operate());
    void this.#every(5_000, async () => this.#operate());
    void this.#every(7_000, async () => this.#switchSequence());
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
      ...this.#appliances.setUpSteps(),
      ...ALL_RULES.map((name) => () => this.#saveRule(name)),
      () => this.#changeSharedRule(0),
    ];
    for (const step of steps) {
      do await sleep(this.#world.clock, between(this.#random, 100, 300));
      while (!this.#node.isReady && !this.isDone);
      if (!this.isDone) await step();
    }
  }

  #edit(): Promise<unknown> {
    // The model does not follow a rule that is replaced between two peers.
    if (this.#node.isTakingOver) return Promise.resolve();
    const random = this.#random;
    const letter = oneOf(random, SWITCHES);
    const rule = oneOf(random, [...RULES, ...STANDING_RULES, ...ALL_RULES]);
    const name = nameOn(this.#node.machine, rule);
    const author = this.#someAuthor();
    if (random.next() < 0.08) return this.#changeSharedRule(random.next());
    const chance = random.next();
    if (chance < 0.3) return this.#saveRule(rule);
    if (chance < 0.42) return this.#changeRule(enableRule, { name }, { type: "rule-enabled", name, author });
    if (chance < 0.48) return this.#changeRule(disableRule, { name }, { type: "rule-disabled", name });
    if (chance < 0.52) return this.#changeRule(deleteRule, { name }, { type: "rule-deleted", name });
    // Changes of devices wait for the pins, and would then take effect at an unknown moment.
    if (!this.#node.isReady) return Promise.resolve();
    if (chance < 0.7) return this.#saveSwitch(letter);
    if (chance < 0.78) return this.#appliances.edit();
    if (chance < 0.9) return this.#saveSensor();
    if (chance < 0.95) return this.#saveContact();
    return this.#deleteDevice(oneOf(random, [letter, letter, "air", "door"]));
  }

  #operate(): void {
    const action = someAction(this.#random, nameOn(this.#node.machine, oneOf(this.#random, SWITCHES)));
    if (!this.#node.isReady) return;
    this.#node.note({ type: "command", action });
    void this.#client.call(setDevice, {
      name: action.device,
      value: action.value,
      forSeconds: action.forSeconds,
    });
  }

  #switchSequence(): void {
    const name = nameOn(this.#node.machine, "programme");
    const isOn = this.#random.next() < 0.65;
    if (!this.#node.isReady) return;
    this.#node.note({ type: "sequence-command", name, isOn });
    void this.#client.call(setDevice, { name, value: isOn ? "on" : "off" });
  }

  async #saveSwitch(letter: (typeof SWITCHES)[number]): Promise<void> {
    const name = nameOn(this.#node.machine, letter);
    const settings = someSwitch(
      this.#random,
      letter,
      nameOn(this.#node.machine, "group"),
      this.#switches.get(name),
    );
    if (!(await this.#client.saveDevice(name, { kind: "switch", ...settings }))) return;
    this.#switches.set(name, settings);
    this.#node.note({ type: "switch-saved", name, settings });
  }

  #saveSensor(): Promise<boolean> {
    const name = nameOn(this.#node.machine, "air");
    const wasFahrenheit = this.#node.directory?.get(name)?.channels[0]?.unit === "°F";
    return this.#client.saveDevice(
      name,
      someSensor(this.#random, this.#random.next() < (wasFahrenheit ? 0.4 : 0.25)),
    );
  }

  #saveContact(): Promise<boolean> {
    const debounceMs = between(this.#random, 10, 80);
    return this.#client.saveDevice(nameOn(this.#node.machine, "door"), {
      kind: "contact",
      gpio: CONTACT_GPIO,
      debounceMs,
    });
  }

  async #deleteDevice(what: string): Promise<void> {
    const name = nameOn(this.#node.machine, what);
    if (await this.#client.call(deleteDevice, { name })) this.#node.note({ type: "switch-deleted", name });
  }

  async #saveRule(what: (typeof ALL_RULES)[number]): Promise<void> {
    const { machine } = this.#node;
    const spec = this.#someSpec(what);
    const event = { type: "rule-saved", spec, author: this.#someAuthor() } as const;
    await this.#changeRule(
      storedRule(machine, spec.name) === undefined ? createRule : updateRule,
      spec,
      event,
    );
  }

  #someSpec(what: (typeof ALL_RULES)[number]): RuleSpec {
    const { machine } = this.#node;
    const random = this.#random;
    const name = nameOn(machine, what);
    const around = this.#surroundings();
    const outputs = SWITCHES.map((letter) => nameOn(machine, letter));
    if (what === "programme") return someSequence(random, name, outputs);
    if (what === "alarm") return someAlarmRule(random, name, machine.id, around);
    if (what.startsWith("b")) {
      const block = someBlocks(random, (each) => nameOn(machine, each));
      return someBlockingRule(random, name, block, around);
    }
    if (what.startsWith("s")) return someStandingRule(random, name, someKeeps(random, outputs), around);
    if (what.startsWith("t"))
      return extended(random, someTimeRule(random, name, outputs, around.nowMs), outputs, around);
    const triggered = someRule(random, name, { outputs, ...around.someInputs() });
    if (what.startsWith("r")) return extended(random, triggered, outputs, around);
    const device = nameOn(machine, what.slice("for-".length));
    if (what === "for-climate") {
      const value = random.next() < 0.3 ? "off" : someTemperature(random, "°C");
      return someStandingRule(random, name, [{ device, value }], around);
    }
    const value = oneOf(random, ["open", "close"]);
    const { when } = triggered;
    const isLasting = when?.type === "reading" || (when?.type === "change" && when.to !== undefined);
    return isLasting && random.next() < 0.5
      ? { ...triggered, actions: [{ type: "set", device, value }] }
      : someStandingRule(random, name, [{ device, value }], around);
  }

  /** Only the first node's householder looks after it. Each node that stores it tells its own model. @param chance from 0 to 1 */
  async #changeSharedRule(chance: number): Promise<unknown> {
    const random = this.#random;
    const [first, ...others] = this.#world.machines;
    const other = pick(random, others);
    if (first !== this.#node.machine || other === undefined) return;
    const name = SHARED_RULE;
    if (chance > 0.8) return this.#client.call(chance > 0.9 ? deleteRule : disableRule, { name });
    const outputs = [first, other].map((machine) => nameOn(machine, oneOf(random, SWITCHES)));
    const around = this.#surroundings();
    const {
      thermostat: _thermostat,
      when,
      ...common
    } = someRule(random, name, { outputs, ...around.someInputs() });
    const actions = outputs.map((output) => someAction(random, output));
    const keep = outputs.flatMap((output) => someKeeps(random, [output]));
    const standing =
      random.next() < 0.4
        ? someBlockingRule(random, name, outputs, around)
        : someStandingRule(random, name, keep, around);
    const spec =
      when === undefined ? standing : extended(random, { ...common, when, actions }, outputs, around);
    return (await this.#client.call(updateRule, spec)) || this.#client.call(createRule, spec);
  }

  #surroundings(): Surroundings {
    const { directory, machine } = this.#node;
    const someInputs = (): Inputs => {
      const source =
        this.#random.next() < 0.65 ? machine : (pick(this.#random, this.#world.machines) ?? machine);
      const sensor = nameOn(source, "air");
      const unit = directory?.get(sensor)?.channels[0]?.unit ?? "";
      return {
        sensor,
        unit,
        contact: nameOn(source, "door"),
        flag: nameOn(source, "flag"),
        limit: nameOn(source, "limit"),
      };
    };
    return { someInputs, nowMs: machine.clock.now() };
  }

  /** The change counts from when it is on the disk. Its answer can come seconds later, or never. */
  async #changeRule<Input extends z.ZodObject>(
    procedure: ProcedureDefinition<Input>,
    input: z.input<Input> & { readonly name: string },
    event: NodeEvent,
  ): Promise<void> {
    const node = this.#node;
    const before = storedRule(node.machine, input.name)?.revision;
    node.onRulesWritten = () => {
      if (storedRule(node.machine, input.name)?.revision === before) return undefined;
      node.onRulesWritten = () => undefined;
      node.note(event);
      return input.name;
    };
    await this.#client.call(procedure, input, "author" in event ? event.author : "ada");
    node.onRulesWritten = () => undefined;
  }

  #someAuthor(): string {
    const { peer } = this.#node.machine;
    return (peer && pick(this.#random, userNamesOf(peer.core))) ?? "ada";
  }

  async #stopForAWhile(): Promise<void> {
    const { id } = this.#node.machine;
    const isOfAll = this.#random.next() < 0.4;
    await (isOfAll
      ? this.#client.call(stopAllPins, { reason: "simulated" })
      : this.#client.call(stopPins, { id, reason: "simulated" }));
    do await sleep(this.#world.clock, between(this.#random, 200, 12_000));
    while (!(await (isOfAll ? this.#client.call(clearStopOfAll, {}) : this.#client.call(clearStop, { id }))));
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
}
