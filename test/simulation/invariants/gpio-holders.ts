import { compareTokens } from "@pi-controller/pins/testing";
import type { Grant, Told } from "../gpio/grant.ts";
import { isRight } from "../gpio/life.ts";
import type { PinStory, PinWatcher, Write } from "../gpio/pin-history.ts";
import type { GpioClients } from "../workload/gpio-clients.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/**
 * One holder per pin, tokens only rise, no write with an expired token, and no lease ends early. Judged only by responses
 * to clients, and only where they leave no doubt.
 */
export class PinsHaveOneHolder implements Invariant, PinWatcher {
  readonly name = "holders of pins";
  readonly #clients: GpioClients;
  /** The reservation that each token of each owner was given to, while that owner knew the time. */
  readonly #tokens = new Map<string, string>();
  #world: World | undefined;

  constructor(components: { readonly clients: GpioClients }) {
    this.#clients = components.clients;
  }

  begin(world: World): void {
    this.#world = world;
    this.#clients.prepare(world);
    this.#clients.history.watchers.add(this);
  }

  onGranted(grant: Grant, { owner, line, grants }: PinStory, told: Told): void {
    const pin = `GPIO${line} of ${owner.name}`;
    this.#checkUnique(grant);
    for (const other of grants) {
      if (other === grant) continue;
      const order = compareTokens(other.terms.token, grant.terms.token);
      const [before, after] = order < 0 ? [other, grant] : [grant, other];
      if (before.heldUntilMs > after.toldMs && before.terms.id !== after.terms.id) {
        this.#violation(
          `${pin} is granted as ${after.name} to ${after.terms.user} at ${Math.round(after.toldMs)}, while it is held as ${before.name} by ${before.terms.user} until ${Math.round(before.heldUntilMs)} at least`,
        );
      }
      // A node restored from an old copy of its disk may count its starts again.
      const isKnown = told.life.isStillOn(owner) && other.overByMs < Number.POSITIVE_INFINITY;
      if (order === 0) this.#violation(`${pin} was granted twice with the token ${grant.name}`);
      if (order > 0 && isKnown && other.toldMs < told.sentMs) {
        this.#violation(`${pin}: ${grant.name} came after ${other.name}, which has the higher token`);
      }
    }
  }

  onWritten({ grant, story: { owner, line, grants }, told }: Write): void {
    const pin = `GPIO${line} of ${owner.name}`;
    if (grant.overByMs < told.sentMs) {
      this.#violation(
        `a write to ${pin} as ${grant.name} was taken at ${Math.round(told.answeredMs)}, and it was over by ${Math.round(grant.overByMs)}`,
      );
    }
    for (const other of grants) {
      if (compareTokens(other.terms.token, grant.terms.token) <= 0) continue;
      const isStale = other.toldMs <= told.sentMs && grant.overByMs < Number.POSITIVE_INFINITY;
      const isHeld = other.toldMs <= told.sentMs && other.heldUntilMs > told.answeredMs;
      if (isStale || isHeld) {
        this.#violation(
          `a write to ${pin} as ${grant.name} was taken at ${Math.round(told.answeredMs)}, sent at ${Math.round(told.sentMs)}, after ${other.name} was granted at ${Math.round(other.toldMs)}`,
        );
      }
    }
  }

  onWrong(what: string): void {
    this.#violation(what);
  }

  /** An owner never repeats a token, for any of its pins, even after an old copy of its disk. */
  #checkUnique({ owner, terms: { id, token } }: Grant): void {
    if (this.#world === undefined || !isRight(this.#world, owner)) return;
    const key = `${owner.id} ${token}`;
    const earlier = this.#tokens.get(key) ?? id;
    if (earlier !== id)
      this.#violation(`${owner.name} gave the token ${token} to ${earlier.slice(-6)} and to ${id.slice(-6)}`);
    this.#tokens.set(key, id);
  }

  #violation(text: string): void {
    this.#world?.violation(this.name, text);
  }
}
