import type { GpioChange } from "@pi-controller/hardware/schemas";
import { encodeJson } from "@pi-controller/mesh";
import { describe, expect, it } from "vitest";
import type * as z from "zod";
import { watchPins } from "../contract/index.ts";
import { reservationIdOf } from "../reservation-id.ts";
import { CALL_METHOD, exchangeFixture, OWNER, refusalOf, ULID } from "../testing/exchange.fixture.ts";
import { contextOf } from "../testing/test-users.ts";

const id = reservationIdOf(OWNER, ULID);
type Given = z.input<typeof watchPins.input>;

function changeOf(given: Partial<GpioChange> = {}): GpioChange {
  return {
    type: "gpio.state.changed",
    node: OWNER,
    reservation: id,
    namespace: "default",
    name: null,
    gpio: 18,
    cause: "edge",
    level: "high",
    dutyCycle: null,
    timestamp: "2026-01-01T00:00:00.000Z",
    kernelTimestampNs: "1000",
    ...given,
  };
}

async function fixture() {
  const made = await exchangeFixture();
  const poll = (given: Given = {}, context = contextOf()) => {
    const input = { node: OWNER, cursor: made.feed.cursor(), limit: 100, ...given };
    return made.procedures.call(watchPins, input, context);
  };
  return { ...made, poll };
}

async function served() {
  const made = await fixture();
  made.serve();
  return made;
}

describe("long-polling another node for changes", () => {
  it("returns the first change as its owner reported it", async () => {
    const { poll, feed, clock, finish } = await served();
    const polling = poll();
    await clock.advance(1_000);
    feed.add(changeOf());
    const startedMs = clock.monotonic();
    const { changes, coalesced } = await finish(polling);
    expect(changes).toEqual([changeOf()]);
    expect(coalesced).toBe(0);
    expect(clock.monotonic() - startedMs).toBeLessThanOrEqual(20);
  });

  it("batches consecutive changes", async () => {
    const { poll, feed, clock, finish } = await served();
    const polling = poll({ gatherMs: 20 });
    for (let count = 0; count < 10; count++) {
      await clock.advance(1);
      feed.add(changeOf());
    }
    expect((await finish(polling)).changes.length).toBeGreaterThanOrEqual(9);
  });

  it("resumes at the cursor, and counts overwritten changes", async () => {
    const { poll, feed, finish } = await served();
    const { cursor } = await finish(poll({ cursor: undefined, waitMs: 0 }));
    for (let count = 0; count < 5_000; count++) feed.add(changeOf({ gpio: count % 2 }));
    let seen = 0;
    let coalesced = 0;
    let next = cursor;
    for (let round = 0; round < 60; round++) {
      const batch = await finish(poll({ cursor: next, waitMs: 0 }));
      seen += batch.changes.length;
      coalesced += batch.coalesced;
      next = batch.cursor;
    }
    expect(coalesced).toBeGreaterThanOrEqual(900);
    expect(seen + coalesced).toBe(5_000);
  });

  it("returns no changes on timeout", async () => {
    const { poll, clock, finish } = await served();
    const startedMs = clock.monotonic();
    const batch = await finish(poll({ waitMs: 300 }));
    expect(batch).toMatchObject({ changes: [], coalesced: 0 });
    expect(clock.monotonic() - startedMs).toBeLessThan(400);
  });

  it("ends on both nodes as soon as it is cancelled", async () => {
    const { poll, clock, finish, feed } = await served();
    let readers = 0;
    const observe = feed.observe.bind(feed);
    feed.observe = (listener) => {
      readers++;
      const end = observe(listener);
      return () => {
        readers--;
        end();
      };
    };
    const reader = new AbortController();
    const polling = refusalOf(poll({}, contextOf("ada", { signal: reader.signal })));
    await clock.advance(100);
    expect(readers).toBe(1);
    reader.abort(new Error("enough"));
    expect(await finish(polling)).toContain("cancelled");
    await clock.advance(100);
    expect(readers).toBe(0);
  });

  it("is filtered by the owner to the pins that the user may watch", async () => {
    const { poll, feed, finish } = await served();
    const cursor = feed.cursor();
    feed.add(changeOf({ namespace: "plant", gpio: 1 }));
    feed.add(changeOf({ namespace: "home", gpio: 2 }));
    feed.add(changeOf({ namespace: null, reservation: null, gpio: 3 }));
    const gpios = async (name: string, filter: Given = {}) => {
      const { changes } = await finish(poll({ cursor, waitMs: 0, ...filter }, contextOf(name)));
      return changes.map(({ gpio }) => gpio);
    };
    expect(await gpios("mona")).toEqual([1, 2, 3]);
    expect(await gpios("tom")).toEqual([1]);
    expect(await gpios("mona", { namespace: "home" })).toEqual([2]);
    expect(await gpios("mona", { id })).toEqual([1, 2]);
    expect(await finish(refusalOf(gpios("nemo")))).toContain("PERMISSION_DENIED");
    expect(await finish(refusalOf(gpios("tom", { namespace: "home" })))).toContain("PERMISSION_DENIED");
    const liar = contextOf("ada", { evidence: async () => "a lie" });
    expect(await finish(refusalOf(poll({}, liar)))).toContain("PERMISSION_DENIED");
  });

  it("is rejected while the node's reader limit is reached", async () => {
    const { poll, clock, feed, finish } = await served();
    const waiting = Array.from({ length: 64 }, () => poll());
    await clock.advance(50);
    expect(await finish(refusalOf(poll()))).toContain("RESOURCE_EXHAUSTED");
    feed.add(changeOf());
    const batches = await finish(Promise.all(waiting));
    expect(batches.every(({ changes }) => changes.length === 1)).toBe(true);
    expect(await finish(refusalOf(poll({ waitMs: 0 })))).toBe("done");
  });

  const good = { node: OWNER, limit: 10, waitMs: 0, gatherMs: 0 };
  const callOf = (input: object) =>
    encodeJson({
      procedure: watchPins.name,
      input,
      evidence: "proof-of-ada",
      correlationId: "",
      idempotencyKey: null,
      timeoutMs: 1_000,
    });
  it.each(
    Object.entries({
      "that is not JSON": new TextEncoder().encode("?"),
      "with a wait of years": { ...good, waitMs: 1e12 },
      "with a negative limit": { ...good, limit: -1 },
      "with a fractional limit": { ...good, limit: 1.5 },
      "with an oversized cursor": { ...good, cursor: "x".repeat(1_000) },
      "with too many ids": { ...good, id: Array(101).fill(id).join(",") },
      "with invalid ids": { ...good, id: "__proto__" },
    }),
  )("rejects a request %s", async (_name, payload) => {
    const { network, finish } = await served();
    const bytes = payload instanceof Uint8Array ? payload : callOf(payload);
    const asked = network.request(OWNER, CALL_METHOD, bytes, { timeoutMs: 1_000 });
    expect(await finish(refusalOf(asked))).toContain("INVALID_ARGUMENT");
  });

  it.each(["", "nonsense", "9.9.9", "1.-1.0", "1.1e9.0", "1.0.0.0"])(
    "starts afresh for the unknown cursor %j",
    async (cursor) => {
      const { network, finish } = await served();
      const bytes = callOf({ ...good, cursor: cursor === "" ? undefined : cursor });
      const asked = network.request(OWNER, CALL_METHOD, bytes, { timeoutMs: 1_000 });
      expect(JSON.parse(new TextDecoder().decode(await finish(asked)))).toMatchObject({
        changes: [],
        coalesced: 0,
      });
    },
  );
});

describe("a node that is down", () => {
  it("is no longer polled, even if its connection is still open", async () => {
    const { poll, clock, believe, finish } = await served();
    const refused = refusalOf(poll());
    await clock.advance(200);
    const startedMs = clock.monotonic();
    believe("dead");
    expect(await finish(refused)).toContain("UNAVAILABLE");
    expect(clock.monotonic() - startedMs).toBeLessThan(100);
  });
});

describe("a response with changes", () => {
  const change = changeOf();
  it.each(
    Object.entries({
      "is not JSON": new TextEncoder().encode("?"),
      "is null": null,
      "has no cursor": { changes: [], coalesced: 0 },
      "has more changes than requested": { cursor: "1", changes: Array(101).fill(change), coalesced: 0 },
      "names another node's reservation": {
        cursor: "1",
        changes: [{ ...change, reservation: reservationIdOf("node-other-0001", ULID) }],
        coalesced: 0,
      },
      "names another node": { cursor: "1", changes: [{ ...change, node: "node-other-0001" }], coalesced: 0 },
      "has a negative count": { cursor: "1", changes: [], coalesced: -1 },
      "has an invalid level": { cursor: "1", changes: [{ ...change, level: "maybe" }], coalesced: 0 },
    }),
  )("is rejected if it %s", async (_name, answer) => {
    const { answerWith, finish, poll } = await fixture();
    answerWith(answer);
    expect(await finish(refusalOf(poll({ waitMs: 0 })))).toMatch(/^UNAVAILABLE .*sent an invalid response/);
  });
});
