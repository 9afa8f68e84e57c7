import type { Logger, Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { expect, onTestFinished } from "vitest";
import type { ConnectionGater } from "../gating/ports.ts";
import { createTestPeer, type TestPeer } from "../testing/libp2p-peer.ts";

/** Allows the listed peers, and counts its rejections. */
class Roster implements ConnectionGater {
  readonly #members = new Set<NodeId>();
  readonly #listeners = new Set<() => void>();
  refusals = 0;

  allows(peer: NodeId): boolean {
    const member = this.#members.has(peer);
    if (!member) this.refusals++;
    return member;
  }

  observe(listener: () => void): Unsubscribe {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  add(...peers: NodeId[]): void {
    for (const peer of peers) this.#members.add(peer);
  }

  remove(peer: NodeId): void {
    this.#members.delete(peer);
    for (const listener of this.#listeners) listener();
  }
}

export interface Home {
  readonly victim: TestPeer;
  readonly friend: TestPeer;
  readonly roster: Roster;
  /** The victim's log lines. */
  readonly lines: readonly string[];
}

/** Two members, one of which listens. */
export async function startHome(options: { networkKey?: Uint8Array } = {}): Promise<Home> {
  const roster = new Roster();
  const lines: string[] = [];
  const keep = (_fields: object, message: string) => void lines.push(message);
  const logger: Logger = { debug: keep, info: keep, warn: keep, error: keep };
  const victim = await createTestPeer({ ...options, gater: roster, logger });
  const friend = await createTestPeer({ ...options, listen: [] });
  roster.add(victim.network.self, friend.network.self);
  victim.network.handle("test.echo", async ({ payload }) => payload);
  victim.gossip.subscribe("test.news", () => undefined);
  for (const { network } of [victim, friend]) {
    await network.start(new AbortController().signal);
    onTestFinished(() => network.stop());
  }
  friend.addressBook.add(victim.network.self, victim.network.status().addresses);
  return { victim, friend, roster, lines };
}

export async function expectFriendServed({ victim, friend }: Home): Promise<void> {
  const answer = await friend.network.request(victim.network.self, "test.echo", new Uint8Array([7]), {
    timeoutMs: 60_000,
  });
  expect([...answer]).toEqual([7]);
}

export function addressOf({ network }: { network: { status(): { addresses: readonly string[] } } }): string {
  return network.status().addresses[0] as string;
}
