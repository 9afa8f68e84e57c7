import type { MeshContext } from "@pi-controller/feature";
import { backoffMs, rendezvousOrder, sleep } from "@pi-controller/runtime";
import { MeshError, mainSiteOf, type NodeId } from "@pi-controller/schema";
import { RETRY_AFTER_MS } from "../limits.ts";
import type { KnownSet } from "../protocol/known-set.ts";
import { firstLineage, successorLineage } from "../protocol/lineage.ts";
import { randomId } from "../protocol/random-id.ts";
import type { LockTiming } from "../protocol/timing.ts";
import type { Transport } from "../protocol/transport.ts";
import {
  isNewer,
  MAX_GENERATION,
  majorityOf,
  nodesOf,
  type Seat,
  type VoterSet,
} from "../protocol/voter-set.ts";
import { electSuccessor } from "./consensus.ts";
import { type Admission, foundersOf, missingToFound } from "./founding.ts";
import { handOver } from "./handover.ts";
import { planVoters, type Situation } from "./plan.ts";
import { isSeated, surveyVoters } from "./survey.ts";

interface SetChangerComponents extends Pick<MeshContext, "clock" | "membership" | "random" | "siteOf"> {
  readonly known: KnownSet;
  readonly transport: Transport;
  readonly admissions: () => Iterable<Admission>;
  /** This peer's proposal has become the current set. */
  readonly onChanged: (set: VoterSet) => void;
}

const ELECTION_ATTEMPTS = 5;
const ELECTION_BACKOFF = { initialMs: 40, maximumMs: 1_000, jitterFraction: 1 };

/** Forms the first set of voters, and replaces a set by agreement or by force. */
export class SetChanger {
  readonly #components: SetChangerComponents;
  readonly #timing: LockTiming;
  #founding: Promise<void> | undefined;
  #handover: { readonly set: VoterSet; readonly done: Promise<void> } | undefined;
  #round = 0;

  constructor(components: SetChangerComponents, timing: LockTiming) {
    this.#components = components;
    this.#timing = timing;
  }

  /** The current set, which is formed first if there is none. @throws MeshError UNAVAILABLE */
  async ensure(): Promise<VoterSet> {
    const { known } = this.#components;
    if (known.current === undefined) {
      this.#founding ??= this.#found().finally(() => {
        this.#founding = undefined;
      });
      await this.#founding;
    }
    if (known.current === undefined)
      throw new MeshError("UNAVAILABLE", "The lock voters could not be chosen yet", {
        retryAfterMs: RETRY_AFTER_MS,
      });
    return known.current;
  }

  /** Gives the state to those voters of a set that lack it. */
  complete(set: VoterSet): Promise<void> {
    if (this.#handover?.set === set) return this.#handover.done;
    const done = handOver(this.#components.transport, set, this.#timing).finally(() => {
      if (this.#handover?.done === done) this.#handover = undefined;
    });
    this.#handover = { set, done };
    return done;
  }

  /** Replaces the set with a better one, if there is one and a majority agrees. */
  async improve(current: VoterSet, health: Situation["voters"]): Promise<void> {
    const voters = await this.#enlist(current, health, this.#aliveMembers());
    if (voters === undefined) return;
    const proposed = {
      ...current,
      lineage: successorLineage(current),
      epoch: current.epoch + 1,
      voters,
      previous: current.voters,
      isForced: false,
    };
    await this.#elect(current, nodesOf(current.voters), proposed);
  }

  /** Starts a new generation without a majority. @throws MeshError FAILED_PRECONDITION if there is one; UNAVAILABLE */
  async force(): Promise<void> {
    const { clock, known, membership, random, transport } = this.#components;
    // Any member may know a newer set than this peer.
    await transport.gather(this.#aliveMembers(), { operation: "status", set: known.current, body: {} });
    if (await this.#hasMajority()) {
      const message =
        "A majority of the lock voters is available, and will replace lost voters automatically";
      throw new MeshError("FAILED_PRECONDITION", message);
    }
    const current = known.current;
    const generation = (current?.generation ?? 0) + 1;
    if (generation > MAX_GENERATION) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The lock voters can be reset at most ${MAX_GENERATION} times`,
      );
    }
    const voters = await this.#enlist(current, [], this.#aliveMembers());
    if (voters === undefined || known.current !== current) {
      throw new MeshError("UNAVAILABLE", `None of the ${membership.all().length} nodes could become a voter`);
    }
    const epoch = (current?.epoch ?? 0) + 1;
    const previous = current?.voters ?? [];
    await this.#adopt(
      {
        generation,
        lineage: randomId(random),
        epoch,
        voters,
        previous,
        isForced: true,
        resetAtMs: clock.now(),
      },
      true,
    );
  }

  async #hasMajority(): Promise<boolean> {
    const { known, transport } = this.#components;
    try {
      await this.complete(await this.ensure());
    } catch (error) {
      if (error instanceof MeshError && error.code === "UNAVAILABLE") return false;
      throw error;
    }
    const set = await this.ensure();
    const statuses = await surveyVoters(transport, set);
    return known.current !== set || statuses.filter(isSeated).length >= majorityOf(statuses.length);
  }

  async #found(): Promise<void> {
    const { admissions, known, membership, random, transport } = this.#components;
    const members = membership.all();
    const founders = foundersOf(admissions());
    const { replies } = await transport.gather(transport.worthAsking(members, 0), {
      operation: "survey",
      set: undefined,
      body: { oldest: founders[0] ?? "" },
    });
    if (known.current !== undefined) return;
    const missing = missingToFound(members, founders, replies);
    if (missing !== undefined) {
      const names = missing.slice(0, 5).map((node) => membership.nameOf(node));
      const message = `Setting up locks needs more nodes. These are not responding: ${names.join(", ")}`;
      throw new MeshError("UNAVAILABLE", message);
    }
    const voters = await this.#enlist(undefined, [], [...replies.keys()]);
    if (voters === undefined) return;
    const first = {
      generation: 0,
      lineage: firstLineage(random, members.length),
      epoch: 1,
      voters,
      previous: [],
      isForced: false,
    };
    await this.#elect(undefined, founders, first);
  }

  /** Plans a set, and asks its newcomers for their store ids. Those that do not answer are left out of the next plan. */
  async #enlist(
    set: VoterSet | undefined,
    voters: Situation["voters"],
    members: readonly NodeId[],
  ): Promise<Seat[] | undefined> {
    const { known, transport } = this.#components;
    const kept = voters.filter(({ health }) => health === "up" || health === "away").map(({ node }) => node);
    const seats = new Map(
      set?.voters.filter(({ node }) => kept.includes(node)).map((seat) => [seat.node, seat]),
    );
    let candidates = rendezvousOrder("lock voters/", members);
    const remote = new Set(this.#remoteMembers());
    while (!isNewer(known.current, set)) {
      const planned = planVoters({ voters, candidates, remote });
      if (planned === undefined) return undefined;
      const newcomers = planned.filter((node) => !seats.has(node));
      if (newcomers.length === 0) return planned.flatMap((node) => seats.get(node) ?? []);
      const { replies } = await transport.gather(newcomers, { operation: "enlist", set, body: {} });
      for (const [node, { store }] of replies) seats.set(node, { node, store });
      candidates = candidates.filter((node) => replies.has(node) || !newcomers.includes(node));
    }
    return undefined;
  }

  async #elect(
    current: VoterSet | undefined,
    acceptors: readonly NodeId[],
    proposed: VoterSet,
  ): Promise<void> {
    const { clock, known, random, transport } = this.#components;
    for (let attempt = 1; attempt <= ELECTION_ATTEMPTS && !isNewer(known.current, current); attempt++) {
      const ballot = { round: ++this.#round, proposer: randomId(random) };
      const result = await electSuccessor(transport, { current, acceptors, ballot, proposed });
      if ("chosen" in result) return this.#adopt(result.chosen, isNewer(result.chosen, known.current));
      this.#round = Math.max(this.#round, result.highestRound);
      await sleep(clock, backoffMs(attempt, ELECTION_BACKOFF, random));
    }
  }

  async #adopt(set: VoterSet, isNews: boolean): Promise<void> {
    const { known, onChanged } = this.#components;
    known.learn(set);
    void known.publish();
    if (isNews) onChanged(set);
    await this.complete(set);
  }

  /** Members that are down count too, so that all voters agree on the main site, even while the link is cut. */
  #remoteMembers(): readonly NodeId[] {
    const { membership, siteOf } = this.#components;
    const main = mainSiteOf(membership.all().map(siteOf));
    return membership.all().filter((node) => siteOf(node) !== main);
  }

  #aliveMembers(): readonly NodeId[] {
    const { membership } = this.#components;
    return membership.all().filter((node) => membership.stateOf(node) === "alive");
  }
}
