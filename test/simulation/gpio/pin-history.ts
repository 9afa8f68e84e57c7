import type { GpioView } from "@pi-controller/pins/contract";
import { compareTokens } from "@pi-controller/pins/testing";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import { Grant, type GrantTerms, type Told } from "./grant.ts";

/** A request with an unknown outcome: it may have been granted, or may still be until its time is up. */
export interface Maybe {
  untilMs: number;
  /** Whether it takes the pin from a holder who has agreed to that. */
  readonly preempts?: boolean;
}

/** The acknowledged history of one pin. */
export interface PinStory {
  readonly owner: SimulatedMachine;
  readonly line: number;
  /** In the order of their tokens; those that are long over are left out. */
  grants: readonly Grant[];
  readonly maybes: Set<Maybe>;
  /** Before this time there may have been an unreported grant. */
  doubtMs: number;
}

/** A signal that can be recognized when it reaches a pin. */
export interface Signal {
  /** The grant under which it was requested. */
  readonly grant: Grant;
  /** The latest time at which it can reach the pin. */
  untilMs: number;
  /** When it was seen there first. */
  seenMs?: number;
}

/** An acknowledged write. */
export interface Write {
  readonly grant: Grant;
  readonly story: PinStory;
  readonly told: Told;
}

export interface PinWatcher {
  /** Called when a client first learns of a grant. */
  onGranted?(grant: Grant, story: PinStory, told: Told): void;
  onWritten?(write: Write): void;
  /** Called when a client gets an incorrect response. */
  onWrong?(what: string): void;
}

/** Anything that ended longer ago than this is irrelevant. */
const REMEMBERED_MS = 180_000;
const MAX_GRANTS = 64;

/** All responses to pin clients, in order. */
export class PinHistory {
  readonly watchers = new Set<PinWatcher>();
  readonly #world: World;
  readonly #stories = new Map<string, PinStory>();
  readonly #grants = new Map<string, { readonly grant: Grant; readonly story: PinStory }>();
  /** PWM signals, each of which was asked for by one write. */
  readonly signals = new Map<number, Signal>();
  /** The latest stop that each node has confirmed. */
  readonly stops = new Map<SimulatedMachine, Told>();

  constructor(world: World) {
    this.#world = world;
  }

  stories(): Iterable<PinStory> {
    return this.#stories.values();
  }

  story(owner: SimulatedMachine, line: number): PinStory {
    const key = `${owner.name} ${line}`;
    const known = this.#stories.get(key);
    if (known !== undefined) return known;
    const story: PinStory = { owner, line, grants: [], maybes: new Set(), doubtMs: 0 };
    this.#stories.set(key, story);
    return story;
  }

  /** Grants that somebody may hold. */
  standing(): readonly Grant[] {
    const nowMs = this.#world.clock.monotonic();
    return [...this.#stories.values()].flatMap(({ grants }) =>
      grants.filter(({ overByMs }) => overByMs > nowMs),
    );
  }

  /** Any grant from this request is over, and it is unknown whether there was one. */
  neverKnown(story: PinStory, maybe: Maybe): void {
    if (story.maybes.delete(maybe)) story.doubtMs = this.#world.clock.monotonic();
  }

  /** From now on, these grants are no longer certain to be held. */
  endAsked({ grants }: PinStory, which: (grant: Grant) => boolean): void {
    const nowMs = this.#world.clock.monotonic();
    for (const grant of grants) {
      if (which(grant)) grant.endAskedMs = Math.min(grant.endAskedMs, nowMs);
    }
  }

  storyOf({ terms }: Grant): PinStory | undefined {
    return this.#grants.get(keyOf(terms))?.story;
  }

  /**
   * Records that a client learned of this grant.
   *
   * @param isNew whether it cannot be older than the request
   */
  granted(story: PinStory, terms: GrantTerms, told: Told, isNew: boolean): Grant {
    const key = keyOf(terms);
    const known = this.#grants.get(key)?.grant;
    if (known !== undefined) return known;
    const grant = new Grant(this.#world, story.owner, terms, told, isNew);
    this.#grants.set(key, { grant, story });
    if (terms.preemptible) grant.endAskedMs = preemptionAskedMs(story, terms);
    this.#forget(story);
    story.grants = [...story.grants, grant].sort((one, other) =>
      compareTokens(one.terms.token, other.terms.token),
    );
    for (const watcher of this.watchers) watcher.onGranted?.(grant, story, told);
    return grant;
  }

  /** Whether the grant may have been given to somebody who was not told. */
  isUncertain(grant: Grant): boolean {
    return (this.storyOf(grant)?.maybes.size ?? 0) > 0;
  }

  written(grant: Grant, told: Told): void {
    const story = this.storyOf(grant);
    grant.written(told);
    if (story === undefined) return;
    for (const watcher of this.watchers) watcher.onWritten?.({ grant, story, told });
  }

  /**
   * Checks the first sight of a grant whose request had to wait. Its holder has not written yet, so after a stop the pin must be
   * in its safe state.
   *
   * @param queuedMs when the request was known to be in the queue
   */
  grantedFromQueue({ owner }: PinStory, view: GpioView, queuedMs: number, told: Told): void {
    const stop = this.stops.get(owner);
    if (stop === undefined || stop.sentMs <= queuedMs || stop.answeredMs >= told.sentMs) return;
    if (stop.life.isRebooted(owner) || view.onExpire === "high") return;
    if (view.observed.value?.level !== "high" || view.observed.value.stopped) return;
    this.wrong(
      `${view.resource} of ${owner.name} is high for ${view.id.slice(-6)}, which was requested before a stop`,
    );
  }

  wrong(what: string): void {
    for (const watcher of this.watchers) watcher.onWrong?.(what);
  }

  #forget(story: PinStory): void {
    const nowMs = this.#world.clock.monotonic();
    const old = story.grants.filter(
      ({ overByMs }, index) => nowMs - overByMs > REMEMBERED_MS || index < story.grants.length - MAX_GRANTS,
    );
    for (const { terms } of old) this.#grants.delete(keyOf(terms));
    story.grants = story.grants.filter((grant) => !old.includes(grant));
  }
}

/**
 * When a request was sent that could preempt a newly reported grant; Infinity if there is none. The response to a
 * retry can report a grant after its successor is known.
 */
function preemptionAskedMs({ grants, maybes }: PinStory, { token }: GrantTerms): number {
  if ([...maybes].some(({ preempts }) => preempts === true)) return 0;
  const successor = grants.find(({ terms }) => compareTokens(terms.token, token) > 0);
  return successor?.terms.preemptAskedMs ?? Number.POSITIVE_INFINITY;
}

function keyOf({ id, token }: GrantTerms): string {
  return `${id} ${token}`;
}
