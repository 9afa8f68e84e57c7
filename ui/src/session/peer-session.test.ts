import { createClient } from "@pi-controller/client";
import { describe, expect, it } from "vitest";
import { FakePeer, ManualClock } from "../testing/fake-peer.ts";
import { eventOf, nodeOf } from "../testing/samples.ts";
import { PeerSession, type SessionAccess } from "./peer-session.ts";

/** A session with the real client, whose network and clock the test controls. */
function sessionWith(peer: FakePeer, access: SessionAccess = { mesh: true, nodes: true, events: true }) {
  const clock = new ManualClock();
  const visibility = {
    shown: true,
    changed: () => {},
    visible: () => visibility.shown,
    onChange(callback: () => void) {
      visibility.changed = callback;
      return () => {};
    },
  };
  const client = createClient({
    baseUrl: "http://pi-a:8080",
    fetch: peer.fetch,
    WebSocket: peer.WebSocket,
    clock,
    random: { next: () => 0.5 },
  });
  const session = new PeerSession({ client, clock, visibility, random: () => 0.5 }, access);
  const show = (shown: boolean) => {
    visibility.shown = shown;
    visibility.changed();
  };
  return { session, clock, show };
}

describe("PeerSession", () => {
  it("polls every 2 s, and refreshes once for a burst of events", async () => {
    const peer = new FakePeer();
    const { session, clock } = sessionWith(peer);
    session.start();
    await clock.advance(0);
    expect(session.nodes.value?.value.map(({ name }) => name)).toEqual(["pi-a"]);
    expect(peer.listCalls).toBe(1);
    await clock.advance(2000);
    expect(peer.listCalls).toBe(2);
    for (const type of ["cluster.node.suspected", "cluster.node.failed"]) {
      peer.send(eventOf({ id: `01KAJ0000000000000000${type.length}AAA`.slice(0, 26), type }));
    }
    await clock.advance(149);
    expect(peer.listCalls).toBe(2);
    await clock.advance(1);
    expect(peer.listCalls).toBe(3);
    session.stop();
  });

  it("does not poll while the tab is hidden, and refreshes once it is visible", async () => {
    const peer = new FakePeer();
    const { session, clock, show } = sessionWith(peer);
    session.start();
    await clock.advance(0);
    show(false);
    peer.send(eventOf({ type: "cluster.node.failed" }));
    await clock.advance(60_000);
    expect(peer.listCalls).toBe(1);
    show(true);
    await clock.advance(0);
    expect(peer.listCalls).toBe(2);
    session.stop();
  });

  it("keeps its data while the peer is down, backs off, and reconnects", async () => {
    const peer = new FakePeer();
    const { session, clock } = sessionWith(peer);
    session.start();
    await clock.advance(0);
    peer.goAway();
    await clock.advance(0);
    // The broken stream reveals the loss before the next poll.
    expect(session.lost.value).toBe(true);
    expect(session.nodes.value?.value).toHaveLength(1);
    const calls = peer.listCalls;
    await clock.advance(1000 + 2000 + 4000);
    expect(peer.listCalls - calls).toBe(3);
    peer.comeBack([nodeOf({ name: "pi-a" }), nodeOf({ id: "12D3KooWtest0002", name: "pi-b" })]);
    await clock.advance(8000);
    expect(session.connection.value).toMatchObject({ phase: "connected", reconnects: 1 });
    expect(session.nodes.value?.value).toHaveLength(2);
    session.stop();
  });

  it("treats an error response as a load error, not a lost connection, and honours Retry-After", async () => {
    const peer = new FakePeer();
    const { session, clock } = sessionWith(peer);
    session.start();
    await clock.advance(0);
    peer.refuseWith(429, 30);
    await clock.advance(2000);
    expect(session.lost.value).toBe(false);
    expect(session.loadError.value).toContain("429");
    const calls = peer.listCalls;
    await clock.advance(29_000);
    expect(peer.listCalls).toBe(calls);
    await clock.advance(1000);
    expect(peer.listCalls).toBe(calls + 1);
    session.stop();
  });

  it("requests nothing that the user may not see", async () => {
    const peer = new FakePeer();
    const { session, clock } = sessionWith(peer, { mesh: true, nodes: false, events: false });
    session.start();
    await clock.advance(4000);
    expect(peer.listCalls).toBe(0);
    expect(peer.sockets).toBe(0);
    expect(session.connection.value.phase).toBe("connected");
    expect(session.nodes.value).toBeNull();
    session.stop();
  });
});
