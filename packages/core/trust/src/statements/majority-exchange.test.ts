import { afterEach, expect, it } from "vitest";
import { type FixturePeer, TrustFixture } from "../testing/peers.ts";
import { exchangeWithMajority } from "./majority-exchange.ts";
import { createTrustNews } from "./trust-news.ts";

let fixture: TrustFixture;
afterEach(() => fixture.dispose());

/** Starts members whose statements travel only in exchanges. */
async function start(size: number): Promise<void> {
  fixture = await TrustFixture.create(size);
  await fixture.connectAll();
  for (const peer of fixture.peers) {
    await peer.replicator.stop();
    await createTrustNews(peer).start(new AbortController().signal);
  }
}

function addRole({ trust }: FixturePeer, name: string): Promise<void> {
  const role = { kind: "role", name, description: "", deleted: false } as const;
  return trust.publish([trust.sign({ ...role, rules: [] }, [fixture.mesh.authority])]);
}

function exchange(peer: FixturePeer, ...keys: string[]): Promise<boolean> {
  return exchangeWithMajority({ ...peer, clock: fixture.mesh.clock, isDown: () => false }, keys);
}

it.each([
  { members: 1, hung: 0, succeeds: true },
  { members: 2, hung: 0, succeeds: true },
  { members: 2, hung: 1, succeeds: false },
  { members: 3, hung: 1, succeeds: true },
  { members: 4, hung: 2, succeeds: false },
])("needs more than half of the members: %j", async ({ hung, members, succeeds }) => {
  await start(members);
  for (const { node } of fixture.peers.slice(members - hung)) fixture.network.pause(node.node);
  expect(await fixture.finish(exchange(fixture.peer(0), "authority"))).toBe(succeeds);
  for (const { node } of fixture.peers) fixture.network.resume(node.node);
});

it("passes a statement to a later exchange through a member that both majorities share", async () => {
  await start(3);
  const [first, last] = [fixture.peer(0), fixture.peer(2)];
  await fixture.finish(first.network.disconnect(last.node.node));
  fixture.network.links.cutOneWay(first.node.node, last.node.node);
  fixture.network.links.cutOneWay(last.node.node, first.node.node);
  await addRole(first, "early");
  expect(await fixture.finish(exchange(first, "role/early"))).toBe(true);
  expect(last.trust.view.roles.has("early")).toBe(false);
  expect(await fixture.finish(exchange(last))).toBe(true);
  expect(last.trust.view.roles.has("early")).toBe(true);
});
