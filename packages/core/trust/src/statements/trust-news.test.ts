import { afterEach, describe, expect, it, vi } from "vitest";
import { TrustFixture } from "../testing/peers.ts";
import { revocationStatements } from "./building/revocation.ts";
import { createTrustNews } from "./trust-news.ts";

const fixtures: TrustFixture[] = [];
afterEach(async () => {
  for (const fixture of fixtures.splice(0)) await fixture.dispose();
});

/** Connected members whose documents no longer replicate statements. */
async function withoutReplicators(
  size: number,
  links?: readonly (readonly [number, number])[],
): Promise<TrustFixture> {
  const fixture = await TrustFixture.create(size);
  fixtures.push(fixture);
  for (const { network, trust } of fixture.peers)
    await createTrustNews({ network, trust }).start(new AbortController().signal);
  if (links === undefined) await fixture.connectAll();
  else for (const [one, other] of links) await fixture.connect(fixture.peer(one), fixture.peer(other));
  for (const { replicator } of fixture.peers) await replicator.stop();
  return fixture;
}

describe("TrustNews", () => {
  it("sends a revocation to connected members immediately, without the document", async () => {
    const fixture = await withoutReplicators(3);
    const { trust, authority } = fixture.mesh;
    const [witness, revoked] = [fixture.peer(1), fixture.peer(2)];
    const { node } = revoked.node;
    expect(witness.trust.view.members.has(node)).toBe(true);
    const statements = revocationStatements(trust, trust.view, node, "stolen", authority);
    await fixture.finish(trust.publish(statements));
    await fixture.until(() => !witness.trust.view.members.has(node), 1_000);
  });

  it("relays a revocation to members that its author is not connected to", async () => {
    const line = [
      [0, 1],
      [1, 2],
      [2, 3],
    ] as const;
    const fixture = await withoutReplicators(5, line);
    const { trust, authority } = fixture.mesh;
    const { node } = fixture.peer(4).node;
    await fixture.finish(trust.publish(revocationStatements(trust, trust.view, node, "stolen", authority)));
    await fixture.until(() => !fixture.peer(3).trust.view.members.has(node), 3_000);
  });

  it("relays the statements that came with a revocation, even known ones", async () => {
    const fixture = await withoutReplicators(4, [
      [0, 1],
      [1, 2],
    ]);
    const { trust, authority } = fixture.mesh;
    const role = { kind: "role" as const, name: "gardener", description: "", rules: [], deleted: false };
    const known = trust.sign(role, [authority]);
    await fixture.peer(1).trust.merge([known]);
    const { node } = fixture.peer(3).node;
    const [revocation] = revocationStatements(trust, trust.view, node, "stolen", authority);
    await fixture.finish(trust.publish(revocation === undefined ? [] : [revocation, known]));
    const { trust: last } = fixture.peer(2);
    await fixture.until(() => !last.view.members.has(node), 3_000);
    expect(last.view.roles.has("gardener")).toBe(true);
  });

  it("spreads an earlier statement on request", async () => {
    const fixture = await withoutReplicators(2);
    const { trust, authority } = fixture.mesh;
    const roles = ["gardener", "cook"].map((name) =>
      trust.sign({ kind: "role", name, description: "", rules: [], deleted: false }, [authority]),
    );
    for (const role of roles) await fixture.finish(trust.publish([role]));
    const news = createTrustNews({ network: fixture.peer(0).network, trust });
    await fixture.finish(news.spread(roles.slice(0, 1)));
    expect([...fixture.peer(1).trust.view.roles.keys()]).toEqual(["gardener"]);
  });

  it("merges a repeated message only once, unless some of it was rejected", async () => {
    const fixture = await withoutReplicators(2);
    const { trust, authority } = fixture.mesh;
    const role = trust.sign({ kind: "role", name: "cook", description: "", rules: [], deleted: false }, [
      authority,
    ]);
    const forged = { ...role, statement: role.statement.replace("cook", "thief") };
    const news = createTrustNews({ network: fixture.peer(0).network, trust });
    const merge = vi.spyOn(fixture.peer(1).trust, "merge");
    for (const envelope of [role, role, forged, forged]) await fixture.finish(news.spread([envelope]));
    expect(merge.mock.calls).toEqual([[[role]], [[forged]], [[forged]]]);
  });

  it("leaves non-urgent statements to the document", async () => {
    const fixture = await withoutReplicators(2);
    const { trust, authority } = fixture.mesh;
    const role = { kind: "role" as const, name: "gardener", description: "", rules: [], deleted: false };
    await fixture.finish(trust.publish([trust.sign(role, [authority])]));
    await fixture.run(1_000);
    expect(fixture.peer(1).trust.view.roles.has("gardener")).toBe(false);
  });
});
