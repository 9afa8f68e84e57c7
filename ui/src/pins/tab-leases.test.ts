import type { Client } from "@pi-controller/client";
import type { GpioView } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { ManualClock } from "../testing/fake-peer.ts";
import { viewOf } from "../testing/pin-samples.ts";
import { TabLeases, tabStorage } from "./tab-leases.ts";

const terms = { node: "12D3KooWtest0001", resource: "GPIO18", mode: { kind: "output" } } as const;

/** A tab whose responses from the pin's owner the test controls. */
function page(first: Partial<GpioView> = {}) {
  const clock = new ManualClock();
  const calls: string[] = [];
  const owner = { view: viewOf({ ttlMs: 3_000, remainingMs: 3_000, ...first }), isOver: false };
  const answer = (name: string) => {
    calls.push(name);
    if (owner.isOver) throw new MeshError("NOT_FOUND", "The reservation has ended: forced");
  };
  const gpio: Partial<Client["gpio"]> = {
    reserve: async () => {
      answer("reserve");
      return owner.view;
    },
    get: async () => {
      answer("get");
      return owner.view;
    },
    renew: async (id, { token }) => {
      answer("renew");
      return { id, token, remainingMs: 3_000 };
    },
    release: async () => answer("release"),
  };
  const storage = new Map<string, string>();
  /** Another page in the same tab. */
  const open = (userName = "ada") => {
    const memory = tabStorage(userName, {
      getItem: (key) => storage.get(key) ?? null,
      setItem: (key, value) => void storage.set(key, value),
    });
    return new TabLeases({ client: { gpio: gpio as Client["gpio"] }, clock, memory });
  };
  const held = open();
  const count = (name: string) => calls.filter((call) => call === name).length;
  return { clock, owner, held, open, count, state: () => held.kept.value.get(owner.view.id) };
}

describe("a tab's leases", () => {
  it("are renewed until renewal is stopped", async () => {
    const { clock, held, owner, count, state } = page();
    await held.reserve(terms);
    await clock.advance(9_000);
    expect([state(), count("renew")]).toEqual(["renewing", 9]);
    held.letGo(owner.view.id);
    await clock.advance(9_000);
    expect([state(), count("renew"), count("release"), held.losses.value]).toEqual([undefined, 9, 0, []]);
  });

  it("are not renewed if the reservation lasts until it is released", async () => {
    const { clock, held, count, state } = page({ ttlMs: null, remainingMs: null });
    await held.reserve(terms);
    await clock.advance(60_000);
    expect([state(), count("renew")]).toEqual([undefined, 0]);
  });

  it("are reported once when they are lost", async () => {
    const { clock, held, owner, state } = page();
    await held.reserve(terms);
    owner.isOver = true;
    await clock.advance(60_000);
    expect(state()).toBeUndefined();
    expect(held.losses.value).toMatchObject([
      { resource: "GPIO18", nodeName: "pi-a", reason: "The reservation has ended: forced" },
    ]);
    held.dismissLosses();
    expect(held.losses.value).toEqual([]);
  });

  it("are renewed once they are granted from the queue", async () => {
    const { clock, held, owner, count, state } = page({ state: "waiting", token: null, remainingMs: null });
    expect((await held.reserve(terms)).state).toBe("waiting");
    expect(state()).toBe("waiting");
    owner.view = { ...owner.view, state: "granted", token: "1.2", remainingMs: 3_000 };
    await clock.advance(5_000);
    expect(state()).toBe("renewing");
    expect(count("renew")).toBeGreaterThan(2);
  });

  it("leave the queue when they are no longer wanted", async () => {
    const { clock, held, owner, count, state } = page({ state: "waiting", token: null, remainingMs: null });
    await held.reserve(terms);
    held.letGo(owner.view.id);
    await clock.advance(5_000);
    expect([state(), count("release"), held.losses.value]).toEqual([undefined, 1, []]);
  });

  it("are reported if the wait fails", async () => {
    const { clock, held, owner, state } = page({ state: "waiting", token: null, remainingMs: null });
    await held.reserve(terms);
    owner.isOver = true;
    await clock.advance(5_000);
    expect([state(), held.losses.value.length]).toEqual([undefined, 1]);
  });

  it("can be taken over from a page that was open before", async () => {
    const { clock, held, owner, count, state } = page();
    await held.keep(owner.view);
    await clock.advance(3_000);
    expect(state()).toBe("renewing");
    expect(count("renew")).toBeGreaterThan(2);
    owner.isOver = true;
    await expect(held.keep({ ...owner.view, token: "1.9" })).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("are resumed after a reload, but only for the same user", async () => {
    const { clock, held, open, owner } = page();
    await held.reserve(terms);
    const next = open();
    await next.resume();
    expect([next.kept.value.get(owner.view.id), next.losses.value]).toEqual(["renewing", []]);
    const other = open("bob");
    await other.resume();
    expect(other.kept.value.size).toBe(0);
    next.letGo(owner.view.id);
    const last = open();
    await last.resume();
    await clock.advance(3_000);
    expect([last.kept.value.size, last.losses.value]).toEqual([0, []]);
  });

  it("are reported after a reload if they ended in the meantime", async () => {
    const { held, open, owner } = page();
    await held.reserve(terms);
    owner.isOver = true;
    const next = open();
    await next.resume();
    expect([next.kept.value.size, next.losses.value]).toMatchObject([0, [{ resource: "GPIO18" }]]);
    const last = open();
    await last.resume();
    expect(last.losses.value).toEqual([]);
  });

  it("pass the owner's rejection on to the caller", async () => {
    const { held, owner } = page();
    owner.isOver = true;
    await expect(held.reserve(terms)).rejects.toMatchObject({ code: "NOT_FOUND" });
    expect([held.kept.value.size, held.losses.value]).toEqual([0, []]);
  });

  it("are left to expire when the user logs out", async () => {
    const { clock, held, count } = page();
    await held.reserve(terms);
    held.stop();
    await clock.advance(9_000);
    expect([count("renew"), count("release"), held.kept.value.size, held.losses.value]).toEqual([
      0,
      0,
      0,
      [],
    ]);
  });
});
