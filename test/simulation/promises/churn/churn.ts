// The users' random edits, and the faults that happen meanwhile.
import { errorMessage, type Random, seededRandom } from "@pi-controller/runtime";
import type { Home } from "../bad-days/home.ts";
import { Refusal } from "../bad-days/http.ts";
import type { Pi } from "../bad-days/pi.ts";

/** One request, and what it makes of the fields of one resource. */
export interface Edit {
  /** Such as `rule r1`. A device's has its first name. */
  readonly key: string;
  readonly sets: Readonly<Record<string, unknown>>;
  readonly startMs: number;
  readonly endMs: number;
  readonly outcome: "done" | "refused" | "unknown" | "internal error";
}

const USERS = 3;
const CHURN_MS = 40_000;
const MAX_PAUSE_MS = 3_000;

/** Rules want both heaters on, and blocks hold them off while the guard is off, which it is throughout the churn. */
const HEATERS = { d1: 5, d2: 6 };
const GUARD = "d3";
const WISH = "wish";
const PUMP = { name: "pump", kind: "switch", gpio: 13, afterRestart: "on" };
export const BLOCKED_GPIOS = [...Object.values(HEATERS), PUMP.gpio];

const labels = { role: "all" };
const allowPending = true;

/** A rename keeps the first name in front. */
export function firstNameOf(name: string): string {
  return name.replace(/-t\d+$/, "");
}

export class Churn {
  readonly edits: Edit[] = [];
  readonly #home: Home;
  readonly #random: Random;
  /** By node: how often it was killed. A dying peer may still answer, although its card gets nothing. */
  readonly #kills = new Map<Pi, number>();
  readonly #movedHeaters = new Set<string>();
  #count = 10;

  constructor(home: Home, random: Random) {
    this.#home = home;
    this.#random = random;
  }

  /** Ends with all nodes up and connected. */
  async run(): Promise<void> {
    await this.#furnish();
    const { clock } = this.#home;
    const endMs = clock.monotonic() + CHURN_MS;
    const repeat = async (step: (dice: Dice) => Promise<unknown>): Promise<void> => {
      const dice = new Dice(seededRandom(Math.floor(this.#random.next() * 2 ** 31)));
      while (clock.monotonic() < endMs) await step(dice);
    };
    const users = Array.from({ length: USERS }, () => repeat((dice) => this.#editSomething(dice)));
    await Promise.all([repeat((dice) => this.#causeFault(dice)), ...users]);
  }

  /** The pins of the heaters whose rules must work. A move that was cut short leaves its rules for a user to save again. */
  heaterGpios(): number[] {
    const isCutShort = (name: string) =>
      this.edits.some(
        ({ key, outcome, sets }) => key === `device ${name}` && "node" in sets && outcome === "unknown",
      );
    return Object.entries(HEATERS).flatMap(([name, gpio]) => (isCutShort(name) ? [] : gpio));
  }

  /** Ends the heaters' blocks. */
  async switchGuardOn(): Promise<void> {
    const names = await namesAt(this.#home.first, "devices");
    await this.#home.send(`POST devices/${names.find((name) => firstNameOf(name) === GUARD)}/state`, {
      value: "on",
    });
  }

  async #furnish(): Promise<void> {
    const home = this.#home;
    const whileGuardIsOff = { device: GUARD, is: "off" };
    for (const name of [GUARD, WISH])
      await home.send("POST devices", { name, node: home.first.id, kind: "switch", virtual: true });
    for (const [name, gpio] of Object.entries(HEATERS)) {
      await home.send("POST devices", { name, node: home.shed.id, kind: "switch", gpio });
      await home.until(() =>
        home.send("POST rules", { name: `block-${name}`, while: whileGuardIsOff, block: [name] }),
      );
      const keep = [{ device: name, value: "on" }];
      await home.send("POST rules", { name: `heat-${name}`, while: { device: WISH, is: "off" }, keep });
    }
    for (const pi of home.pis) await home.send(`PATCH nodes/${pi.id}`, { labels });
  }

  async #causeFault(dice: Dice): Promise<void> {
    const { hub, pis } = this.#home;
    await this.#home.wait(2_000 + dice.below(6_000));
    const [pi, fault] = [dice.pick(pis), dice.pick(["kill", "split"])];
    this.#home.note(`${fault} of ${pi.name}`);
    if (fault === "kill") {
      this.#kills.set(pi, (this.#kills.get(pi) ?? 0) + 1);
      await pi.kill();
    } else for (const other of pis) if (other !== pi) hub.cut(pi.id, other.id);
    await this.#home.wait(1_000 + dice.below(12_000));
    if (fault === "kill") await pi.start();
    else hub.healAll();
    this.#home.note(`end of the ${fault}`);
  }

  async #editSomething(dice: Dice): Promise<void> {
    await this.#home.wait(dice.below(MAX_PAUSE_MS));
    const pi = dice.pick(this.#home.pis);
    const listed = await Promise.all([namesAt(pi, "devices"), namesAt(pi, "rules")]).catch(() => undefined);
    if (listed === undefined) return;
    const devices = listed[0].filter((name) => /^d\d/.test(name));
    const number = ++this.#count;
    const request = dice.pick([
      () => this.#deviceEdit(dice, number, devices),
      () => this.#deviceEdit(dice, number, devices),
      () => this.#deviceEdit(dice, number, devices),
      () => ruleEdit(dice, number, devices, listed[1]),
      () => ruleEdit(dice, number, devices, listed[1]),
      () => templateEdit(dice, number),
    ])();
    await this.#send(pi, request);
  }

  #deviceEdit(dice: Dice, number: number, devices: readonly string[]): Request {
    const [tag, node, percent] = [`t${number}`, dice.pick(this.#home.pis).id, dice.below(100)];
    if (devices.length < 6 || percent < 10) {
      const fields = { name: `d${number}`, node, displayName: tag };
      const wiring = dice.pick([{ virtual: true }, { gpio: 16 + (number % 12) }]);
      const body = { ...fields, ...wiring, kind: "switch", allowPending };
      return { key: `device d${number}`, sets: { ...fields, exists: true }, route: "POST devices", body };
    }
    const name = dice.pick(devices);
    const first = firstNameOf(name);
    const [key, path] = [`device ${first}`, `devices/${name}`];
    const patch = (sets: Edit["sets"]) => ({
      key,
      sets,
      route: `PATCH ${path}`,
      body: { ...sets, allowPending },
    });
    if (percent < 30 && !this.#movedHeaters.has(first)) {
      if (first in HEATERS) this.#movedHeaters.add(first);
      return patch({ node });
    }
    if (percent < 55) {
      const newName = `${first}-${tag}`;
      return { key, sets: { name: newName }, route: `POST ${path}/rename`, body: { newName } };
    }
    if (percent < 85 || first === GUARD) return patch(dice.pick([{ displayName: tag }, { room: tag }]));
    if (first in HEATERS) return { key, sets: {}, route: `POST ${path}/state`, body: { value: "on" } };
    return { key, sets: { exists: false }, route: `DELETE ${path}?force=true` };
  }

  async #send(pi: Pi, { body, key, route, sets }: Request): Promise<void> {
    const { clock } = this.#home;
    const [startMs, kills] = [clock.monotonic(), this.#kills.get(pi)];
    let [outcome, answer]: [Edit["outcome"], string] = ["done", ""];
    try {
      await pi.send(route, body);
    } catch (error) {
      const status = error instanceof Refusal ? error.status : undefined;
      outcome =
        status === 500 ? "internal error" : status !== undefined && status < 500 ? "refused" : "unknown";
      answer = errorMessage(error).slice(route.length, 400);
    }
    if (this.#kills.get(pi) !== kills) outcome = "unknown";
    const endMs = clock.monotonic();
    this.edits.push({ key, sets, startMs, endMs, outcome });
    this.#home.note(
      `${pi.name}: ${route} ${JSON.stringify(sets)} in ${Math.round(endMs - startMs)} ms: ${outcome}${answer}`,
    );
  }
}

interface Request extends Pick<Edit, "key" | "sets"> {
  readonly route: string;
  readonly body?: object;
}

function ruleEdit(dice: Dice, number: number, devices: readonly string[], rules: readonly string[]): Request {
  const name = dice.pick(["r0", "r1", "r2", ...Object.keys(HEATERS).map((heater) => `block-${heater}`)]);
  const [key, displayName, percent] = [`rule ${name}`, `t${number}`, dice.below(100)];
  const patch = (sets: Edit["sets"]) => ({
    key,
    sets,
    route: `PATCH rules/${name}`,
    body: { ...sets, allowPending },
  });
  if (name.startsWith("block")) return patch({ displayName });
  if (!rules.includes(name)) {
    const when = { type: "time", at: "03:00", timeZone: "UTC" };
    const actions = [{ type: "set", device: dice.pick(devices), value: "off" }];
    const body = { name, displayName, when, actions, allowPending };
    return { key, sets: { displayName, enabled: true, exists: true }, route: "POST rules", body };
  }
  if (percent < 50) return patch({ displayName });
  if (percent < 80) return patch({ enabled: dice.pick([true, false]) });
  return { key, sets: { exists: false }, route: `DELETE rules/${name}?allowPending=true` };
}

/** Its pump starts on, and every version blocks it. */
function templateEdit(dice: Dice, number: number): Request {
  const [key, path] = ["template bench", "node-templates/bench"];
  if (dice.below(100) < 20) return { key, sets: { exists: false }, route: `DELETE ${path}` };
  const room = `t${number}`;
  const devices = [
    { ...PUMP, room },
    { name: "tank", kind: "switch", virtual: true },
  ];
  const rules = [
    { name: dice.pick(["dry", "empty"]), while: { device: "tank", is: "off" }, block: ["pump"] },
  ];
  return {
    key,
    sets: { room, exists: true },
    route: `PUT ${path}`,
    body: { labels, devices, rules, prune: true },
  };
}

async function namesAt(pi: Pi, path: string): Promise<string[]> {
  return (await pi.send<{ items: { name: string }[] }>(`GET ${path}`)).items.map(({ name }) => name);
}

class Dice {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  below(limit: number): number {
    return Math.floor(this.#random.next() * limit);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)] as Item;
  }
}
