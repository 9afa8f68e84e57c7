import { waitFor } from "../../support/wait.ts";
import type { MemberProcess } from "./member-process.ts";

const CONVERGE_WITHIN_MS = 120_000;

/** A number of processes that watch each other. */
export abstract class Cluster {
  abstract readonly name: string;
  readonly members = new Map<string, MemberProcess>();
  #turns = 0;

  /** Starts all; resolves when all see all. */
  async start(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const name = `${this.name}-${index}`;
      this.members.set(name, await this.launch(name));
    }
    await this.converged();
  }

  /** Starts a member that was killed again, in its place. */
  async restart({ name }: MemberProcess): Promise<void> {
    this.members.set(name, await this.launch(name));
  }

  /** Resolves when everyone sees everyone else alive. */
  async converged(): Promise<void> {
    const all = [...this.members.values()];
    await waitFor(
      `all of ${this.name} see each other`,
      () => {
        const ended = all.find(({ running }) => !running);
        if (ended !== undefined) throw new Error(`${ended.name} ended:\n${ended.output}`);
        for (const one of all) {
          const missed = this.othersThan(one).find((other) => one.believes(other) !== "alive");
          if (missed === undefined) continue;
          const state = one.believes(missed) ?? "unknown";
          throw new Error(`${one.name} sees ${missed.name} as ${state}:\n${one.output}`);
        }
        return true;
      },
      { withinMs: CONVERGE_WITHIN_MS },
    );
  }

  /** The members take turns, because a peer that has just stalled is granted a longer silence for a while. */
  nextVictim(): MemberProcess {
    const victim = [...this.members.values()].at(-1 - (this.#turns++ % this.members.size));
    if (victim === undefined) throw new Error(`${this.name} has no members`);
    return victim;
  }

  /** How many times a member other than the victim was declared dead since this moment (`performance.now()`). */
  falseVerdictsSince(startMs: number, victim?: MemberProcess): number {
    return [...this.members.values()]
      .flatMap((member) => member.sightings)
      .filter(({ member, state, atMs }) => state === "dead" && atMs >= startMs && member !== victim?.id)
      .length;
  }

  /** A line for each verdict since this moment, oldest first, except those adopted from another member. */
  reasonsSince(startMs: number): string[] {
    const members = [...this.members.values()];
    const names = new Map(members.map(({ id, name }) => [id, name]));
    return members
      .flatMap(({ name, sightings }) => sightings.map((sighting) => ({ ...sighting, observer: name })))
      .filter(({ state, atMs }) => state === "dead" && atMs >= startMs)
      .filter(({ reason }) => reason !== undefined && !reason.startsWith("reported by"))
      .sort((one, other) => one.atMs - other.atMs)
      .map(({ member, observer, reason }) => `${observer} on ${names.get(member)}: ${reason}`);
  }

  othersThan(member: MemberProcess): MemberProcess[] {
    return [...this.members.values()].filter((other) => other !== member);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.members.values()].map((member) => member.end()));
  }

  protected abstract launch(name: string): Promise<MemberProcess>;
}
