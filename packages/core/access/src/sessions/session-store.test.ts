import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Logger, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS, HOUR_MS } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SessionDatabase } from "./session-database.ts";
import {
  defaultSessionOptions,
  type NewSession,
  SessionStore,
  type SessionStoreOptions,
} from "./session-store.ts";

let folder: string;
let stores: SessionStore[];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "sessions-"));
  stores = [];
});
afterEach(async () => {
  for (const store of stores) await store.stop();
  rmSync(folder, { recursive: true });
});

async function make(clock = new VirtualClock(), options: Partial<SessionStoreOptions> = {}) {
  const messages: string[] = [];
  const note = (_fields: object, message: string) => void messages.push(message);
  const logger: Logger = { ...silentLogger, warn: note, error: note };
  const store = new SessionStore(
    { clock, trust: clock, logger },
    { ...defaultSessionOptions, file: join(folder, "sessions.db"), ...options },
  );
  stores.push(store);
  await store.start();
  return { clock, store, messages };
}

const login = (fields: Partial<NewSession> = {}): NewSession => ({
  node: "peer-aaaa",
  userId: "user-0000000000000000",
  userVersion: 1,
  credentialVersion: 1,
  via: "password",
  roles: null,
  address: "10.0.0.1",
  userAgent: "test",
  delegation: null,
  ...fields,
});

describe("SessionStore", () => {
  it("keeps a remembered session for 30 days, even if idle or across restarts", async () => {
    const { clock, store } = await make();
    const remembered = store.create(login({ remembered: true }));
    const ordinary = store.create(login());
    await store.stop();
    await clock.advance(30 * DAY_MS - HOUR_MS);
    const { store: restarted } = await make(clock);
    expect(restarted.find(ordinary.secret)).toBeUndefined();
    expect(restarted.find(remembered.secret)?.id).toBe(remembered.session.id);
    await clock.advance(HOUR_MS);
    expect(restarted.find(remembered.secret)).toBeUndefined();
  });

  it("ends all sessions for good if it cannot read which have ended", async () => {
    const { clock, store } = await make();
    const { secret } = store.create(login());
    await store.stop();
    const unsavedLogouts = { read: () => Promise.reject(new Error("EIO")), write: async () => {} };
    const restarted = new SessionStore(
      { clock, trust: clock, logger: silentLogger, unsavedLogouts },
      { ...defaultSessionOptions, file: join(folder, "sessions.db") },
    );
    await restarted.start();
    expect(restarted.find(secret)).toBeUndefined();
    await restarted.stop();
    expect((await make(clock)).store.find(secret)).toBeUndefined();
  });

  it("gives remembered sessions the ordinary limits once remembering is turned off", async () => {
    const { clock, store } = await make();
    const { secret } = store.create(login({ remembered: true }));
    await store.stop();
    const { store: restarted } = await make(clock, { rememberedMs: 0 });
    expect(restarted.find(secret)).toBeDefined();
    await clock.advance(8 * HOUR_MS);
    expect(restarted.find(secret)).toBeUndefined();
  });

  it("finds a session by its secret, without storing the secret on disk", async () => {
    const { store } = await make();
    const { secret, session } = store.create(login());
    expect(store.find(secret)?.id).toBe(session.id);
    expect(store.find(`${secret}x`)).toBeUndefined();
    await store.stop();
    const bytes = readFileSync(join(folder, "sessions.db"));
    expect(bytes.includes(session.id)).toBe(true);
    expect(bytes.includes(secret)).toBe(false);
  });

  it("stores the delegation encrypted, and decrypts it with the session secret", async () => {
    const { clock, store } = await make();
    const delegation = "header.payload.signature";
    const { secret, session } = store.create(login({ delegation }));
    const other = store.create(login({ delegation: "of.somebody.else" }));
    store.renew(session.id, { delegation: `${delegation}-renewed` });
    await store.stop();
    const bytes = readFileSync(join(folder, "sessions.db"));
    for (const text of [delegation, Buffer.from(delegation).toString("base64url"), "somebody"]) {
      expect(bytes.includes(text), text).toBe(false);
    }
    const again = await make(clock);
    expect(again.store.get(session.id)?.delegation).toBeNull();
    expect(again.store.find(secret, false)?.delegation).toBe(`${delegation}-renewed`);
    expect(again.store.get(session.id)?.delegation).toBe(`${delegation}-renewed`);
    expect(again.store.get(other.session.id)?.delegation).toBeNull();
  });

  it("stores an OpenID login's ID token and key encrypted", async () => {
    const { clock, store } = await make();
    const oidcGrant = { idToken: "header.payload.signature", loginSeed: "c2VlZCBvZiB0aGUga2V5" };
    const { secret, session } = store.create(login({ via: "oidc", oidcGrant }));
    await store.stop();
    const bytes = readFileSync(join(folder, "sessions.db"));
    for (const text of Object.values(oidcGrant)) expect(bytes.includes(text), text).toBe(false);
    const again = await make(clock);
    expect(again.store.get(session.id)?.oidcGrant).toBeUndefined();
    expect(again.store.find(secret)?.oidcGrant).toEqual(oidcGrant);
  });

  it("makes its files readable only by their owner", async () => {
    const { store } = await make();
    store.create(login());
    for (const suffix of ["", "-wal"]) {
      expect(statSync(join(folder, `sessions.db${suffix}`)).mode & 0o777).toBe(0o600);
    }
  });

  it("expires a session after 8 idle hours or 7 days in total", async () => {
    const { clock, store } = await make();
    const idle = store.create(login());
    const used = store.create(login());
    for (let hour = 0; hour < 7 * 24; hour += 7) {
      expect(store.find(used.secret)?.id).toBe(used.session.id);
      await clock.advance(7 * HOUR_MS);
      if (hour === 0) expect(store.find(idle.secret, false)).toBeDefined();
    }
    expect(store.find(idle.secret)).toBeUndefined();
    expect(store.find(used.secret)).toBeUndefined();
    expect(store.list()).toEqual([]);
  });

  it("preserves a session's age and idle time across a restart", async () => {
    const { clock, store } = await make();
    const { secret } = store.create(login());
    await clock.advance(5 * HOUR_MS);
    store.find(secret);
    await clock.advance(2 * HOUR_MS);
    await store.stop();
    const again = await make(new VirtualClock(clock.now()));
    expect(again.store.find(secret, false)).toBeDefined();
    await again.clock.advance(6 * HOUR_MS + 1);
    expect(again.store.find(secret)).toBeUndefined();
  });

  it("counts downtime toward a session's age", async () => {
    const { clock, store } = await make();
    const { secret } = store.create(login());
    await store.stop();
    const again = await make(new VirtualClock(clock.now() + 8 * HOUR_MS));
    expect(again.store.find(secret)).toBeUndefined();
    expect(again.store.list()).toEqual([]);
  });

  it("keeps sessions when the clock jumps forward by two years at runtime", async () => {
    const { clock, store } = await make();
    const { secret } = store.create(login());
    clock.jumpTo(clock.now() + 2 * 365 * DAY_MS);
    expect(store.find(secret)).toBeDefined();
    await store.stop();
    const again = await make(new VirtualClock(clock.now() + HOUR_MS));
    expect(again.store.find(secret)).toBeDefined();
  });

  it("does not revive expired sessions when the clock goes back", async () => {
    const { clock, store } = await make();
    const ended = store.create(login());
    await clock.advance(4 * DAY_MS);
    const old = store.create(login());
    for (let hour = 0; hour < 6 * 24; hour += 6) {
      await clock.advance(6 * HOUR_MS);
      store.find(old.secret);
    }
    clock.jumpTo(clock.now() - 365 * DAY_MS);
    expect(store.find(ended.secret)).toBeUndefined();
    expect(store.find(old.secret)).toBeDefined();
    await store.stop();
    const again = await make(new VirtualClock(clock.now() - 365 * DAY_MS));
    expect(again.store.find(ended.secret)).toBeUndefined();
    // It is still six days old.
    for (let hour = 0; hour < 24; hour += 6) {
      expect(again.store.find(old.secret)).toBeDefined();
      await again.clock.advance(6 * HOUR_MS);
    }
    expect(again.store.find(old.secret)).toBeUndefined();
  });

  it("does not restore an ended session after kill -9", async () => {
    const { store } = await make();
    const { secret, session } = store.create(login());
    const kept = store.create(login());
    store.end([session.id]);
    // A snapshot of the disk, as if the process had crashed here.
    const copy = mkdtempSync(join(tmpdir(), "sessions-"));
    for (const suffix of ["", "-wal"]) {
      writeFileSync(join(copy, `sessions.db${suffix}`), readFileSync(join(folder, `sessions.db${suffix}`)));
    }
    const again = await make(new VirtualClock(), { file: join(copy, "sessions.db") });
    expect(again.store.find(secret)).toBeUndefined();
    expect(again.store.find(kept.secret)).toBeDefined();
    await again.store.stop();
    rmSync(copy, { recursive: true });
  });

  it("evicts the least recently used session at the per-user or total limit", async () => {
    const { clock, store } = await make(new VirtualClock(), { maxPerUser: 3, maxSessions: 5 });
    const secrets: string[] = [];
    for (let count = 0; count < 4; count++) {
      secrets.push(store.create(login()).secret);
      await clock.advance(1_000);
      store.find(secrets[0] ?? "");
    }
    expect(secrets.map((secret) => store.find(secret, false) !== undefined)).toEqual([
      true,
      false,
      true,
      true,
    ]);
    for (let user = 1; user < 10; user++) store.create(login({ userId: `user-000000000000000${user}` }));
    expect(store.list()).toHaveLength(5);
  });

  it("saves the last-used time at most once a minute", async () => {
    const { clock, store } = await make();
    const { secret } = store.create(login());
    await clock.advance(61_000);
    const size = () => statSync(join(folder, "sessions.db-wal")).size;
    const before = size();
    for (let count = 0; count < 1_000; count++) store.find(secret);
    expect(size()).toBe(before);
    await clock.advance(61_000);
    expect(size()).toBeGreaterThan(before);
  });

  it("replaces a damaged database and logs a warning", async () => {
    writeFileSync(join(folder, "sessions.db"), "not a database ".repeat(500));
    const { store, messages } = await make();
    const { secret } = store.create(login());
    expect(store.find(secret)).toBeDefined();
    expect(messages).toEqual(["The session database is damaged; all users must log in again"]);
  });

  it("cannot be used by two peers at once", async () => {
    await make();
    await expect(make()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });

  it("truncates the user agent and address", async () => {
    const { store } = await make();
    const { session } = store.create(login({ userAgent: "x".repeat(100_000), address: "y".repeat(1_000) }));
    expect(session.userAgent).toHaveLength(200);
    expect(session.address).toHaveLength(64);
  });
});

describe("a session's page key", () => {
  const accepted = (store: SessionStore, secret: string) =>
    [undefined, "page", "app"].filter((key) => store.acceptPageKey(secret, key));

  it("is required after a restart too", async () => {
    const { store } = await make();
    const { secret } = store.create(login(), "page");
    await store.stop();
    expect(accepted((await make()).store, secret)).toEqual(["page"]);
  });

  it("is refused with the cookie of a program", async () => {
    const { store } = await make();
    expect(accepted(store, store.create(login()).secret)).toEqual([undefined]);
  });

  it("is the first one presented, if an earlier release stored the session", async () => {
    const { store } = await make();
    const { secret } = store.create(login());
    await store.stop();
    const database = await SessionDatabase.open(join(folder, "sessions.db"), () => {});
    database.write({
      put: database.all().map((stored) => ({ ...stored, pageKeyHash: undefined })),
      remove: [],
    });
    await database.close();
    const { store: upgraded } = await make();
    expect(accepted(upgraded, secret)).toEqual([undefined, "page"]);
    expect(accepted(upgraded, secret)).toEqual(["page"]);
  });
});
