import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { metadataOf } from "../runtime/view.fixture.ts";
import { storeName } from "./location.ts";
import { type ObjectStore, storeUnavailable } from "./object-store.ts";
import { MAX_CONCURRENT_REQUESTS, StorePool } from "./store-pool.ts";
import { secretBody } from "./store-template.ts";

const RUNTIME = { namespace: "apps", name: "shop" };

/** A store connects on its first command, and these tests send none. */
function setUp() {
  const clock = new VirtualClock();
  const pool = new StorePool({ clock });
  const metadata = metadataOf(storeName(RUNTIME.name));
  const secret = { metadata, ...secretBody({ layout: '{"engine":"valkey","replicas":1}', password: "x" }) };
  const api = { ips: ["127.0.0.2"], isDown: false, lookups: 0 };
  const get = async <T>(path: string): Promise<T> => {
    if (api.isDown) throw new Error("The API is down");
    if (path.includes("/secrets/")) return secret as T;
    api.lookups += 1;
    return { items: api.ips.map((clusterIP) => ({ metadata, spec: { clusterIP } })) } as T;
  };
  const use = <T>(work: (store: ObjectStore) => Promise<T>) => pool.use({ get }, RUNTIME, work);
  return { api, clock, use, open: () => use(async (store) => store) };
}

describe("StorePool", () => {
  it("caches a store lookup until the store has been idle", async () => {
    const { api, clock, open } = setUp();
    const [store] = await Promise.all([open(), open()]);
    expect(api.lookups).toBe(1);
    await clock.advance(120_000);
    await expect(store.get({ partition: 0, id: "a" })).rejects.toThrow("the connection is closed");
    expect(await open()).not.toBe(store);
  });

  it("does not cache a missing store", async () => {
    const { api, open } = setUp();
    api.ips = [];
    await expect(open()).rejects.toThrow("it has not been created yet");
    api.ips = ["127.0.0.2"];
    await expect(open()).resolves.toBeDefined();
  });

  it("retries a failed request only if the store has moved", async () => {
    const { api, clock, open, use } = setUp();
    const old = await open();
    const request = async () => {
      await clock.advance(5_000);
      return use(async (store) => (store === old ? Promise.reject(storeUnavailable("gone")) : "answered"));
    };
    await expect(request()).rejects.toThrow("gone");
    api.isDown = true;
    await expect(request()).rejects.toThrow("gone");
    expect(await open()).toBe(old);
    Object.assign(api, { isDown: false, ips: ["127.0.0.3"] });
    expect(await request()).toBe("answered");
  });

  it("limits the number of requests queued for one store", async () => {
    const { open, use } = setUp();
    const { promise, resolve } = Promise.withResolvers<void>();
    const waiting = Array.from({ length: MAX_CONCURRENT_REQUESTS }, () => use(() => promise));
    await expect(open()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    resolve();
    await Promise.all(waiting);
    await expect(open()).resolves.toBeDefined();
  });
});
