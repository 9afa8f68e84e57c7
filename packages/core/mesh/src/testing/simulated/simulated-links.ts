import type { Clock, Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type LinkConditions, LinkDirection, PERFECT_LINK } from "./link-direction.ts";

/** Selects link directions by source, destination or both. An omitted end matches any machine. */
export interface LinkScope {
  readonly from?: NodeId;
  readonly to?: NodeId;
  /** Also selects the reverse direction. */
  readonly bothWays?: boolean;
}

interface Exception {
  readonly scope: LinkScope;
  readonly conditions: Partial<LinkConditions>;
}

/** The reachability and quality of the links between simulated machines. */
export class SimulatedLinks {
  readonly #clock: Clock;
  readonly #directions = new Map<NodeId, Map<NodeId, LinkDirection>>();
  readonly #exceptions = new Set<Exception>();
  readonly #blockedDials = new Set<string>();
  #conditions: LinkConditions;
  /** Incremented when conditions change. Each direction refreshes its copy lazily, when it is used. */
  #version = 1;

  constructor(components: { clock: Clock }, conditions: Partial<LinkConditions>) {
    this.#clock = components.clock;
    this.#conditions = { ...PERFECT_LINK, ...conditions };
  }

  /** Changes the default conditions, which apply unless overridden. */
  change(conditions: Partial<LinkConditions>): void {
    this.#conditions = { ...this.#conditions, ...conditions };
    this.#version++;
  }

  /**
   * Overrides the conditions for some directions. Later overrides win.
   *
   * @returns a function that removes only this override
   */
  except(scope: LinkScope, conditions: Partial<LinkConditions>): Unsubscribe {
    const exception: Exception = { scope, conditions };
    this.#exceptions.add(exception);
    this.#version++;
    return () => {
      if (this.#exceptions.delete(exception)) this.#version++;
    };
  }

  /**
   * Blocks all traffic in one direction, and leaves the reverse unchanged.
   *
   * @returns a function that undoes only this cut
   */
  cutOneWay(from: NodeId, to: NodeId): Unsubscribe {
    return this.#direction(from, to).cut(this.#clock.monotonic());
  }

  /** Rejects new connections in one direction, as a stateful firewall does. Open connections keep working both ways. */
  blockDials(from: NodeId, to: NodeId): void {
    this.#blockedDials.add(`${from} ${to}`);
  }

  blocksDials(from: NodeId, to: NodeId): boolean {
    return this.#blockedDials.has(`${from} ${to}`);
  }

  /** Undoes all cuts in one direction. */
  healOneWay(from: NodeId, to: NodeId): void {
    this.#directions.get(from)?.get(to)?.heal();
  }

  /** Undoes all cuts. */
  healAll(): void {
    for (const directions of this.#directions.values()) {
      for (const [to, direction] of directions) {
        direction.heal();
        if (!direction.used) directions.delete(to);
      }
    }
  }

  open(from: NodeId, to: NodeId): boolean {
    return this.#directions.get(from)?.get(to)?.open ?? true;
  }

  /** When this direction was cut, in monotonic ms; undefined if it is open. */
  cutSinceMs(from: NodeId, to: NodeId): number | undefined {
    const direction = this.#directions.get(from)?.get(to);
    return direction === undefined || direction.open ? undefined : direction.cutSinceMs;
  }

  /** One direction of a link, with its current conditions. */
  direction(from: NodeId, to: NodeId): LinkDirection {
    return this.upToDate(this.#direction(from, to), from, to);
  }

  /** Refreshes a previously obtained direction with the current conditions. */
  upToDate(direction: LinkDirection, from: NodeId, to: NodeId): LinkDirection {
    if (direction.conditionsVersion !== this.#version) {
      direction.conditions = this.#conditionsOf(from, to);
      direction.conditionsVersion = this.#version;
    }
    return direction;
  }

  #direction(from: NodeId, to: NodeId): LinkDirection {
    let directions = this.#directions.get(from);
    if (directions === undefined) {
      directions = new Map();
      this.#directions.set(from, directions);
    }
    let direction = directions.get(to);
    if (direction === undefined) {
      direction = new LinkDirection();
      directions.set(to, direction);
    }
    return direction;
  }

  #conditionsOf(from: NodeId, to: NodeId): LinkConditions {
    let conditions = this.#conditions;
    for (const exception of this.#exceptions) {
      const { scope } = exception;
      if (matches(scope, from, to) || (scope.bothWays === true && matches(scope, to, from))) {
        conditions = { ...conditions, ...exception.conditions };
      }
    }
    return conditions;
  }
}

function matches(scope: LinkScope, from: NodeId, to: NodeId): boolean {
  return (scope.from ?? from) === from && (scope.to ?? to) === to;
}
