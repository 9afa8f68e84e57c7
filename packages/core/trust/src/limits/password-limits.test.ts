import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { AuthorityKey, Keyring, UserKey } from "../keys.ts";
import { AddressLimit } from "./attempts.ts";
import { LoginLimit, limitedKeyring } from "./password-limits.ts";

async function make() {
  const clock = new VirtualClock();
  await clock.advance(1);
  const limit = new LoginLimit({ clock });
  /** Tries a password. @returns whether it was checked, or how long to wait in ms */
  const tryOnce = (address: string, userName: string, outcome: "right" | "wrong" | "abandoned" = "wrong") => {
    const attempt = limit.attempt(address, userName);
    if ("retryAfterMs" in attempt) return attempt.retryAfterMs;
    if (outcome === "right") attempt.succeeded();
    if (outcome === "abandoned") attempt.abandoned();
    return attempt.locks ? "locks" : "looked at";
  };
  return { clock, limit, tryOnce };
}

describe("LoginLimit", () => {
  it("allows five failures, and then doubles the delay each time", async () => {
    const { clock, tryOnce } = await make();
    for (let count = 0; count < 4; count++) expect(tryOnce("10.0.0.1", "ada")).toBe("looked at");
    expect(tryOnce("10.0.0.1", "ada")).toBe("locks");
    expect(tryOnce("10.0.0.1", "ada")).toBe(1_000);
    await clock.advance(1_000);
    expect(tryOnce("10.0.0.1", "ada")).toBe("looked at");
    expect(tryOnce("10.0.0.1", "ada", "right")).toBe(2_000);
  });

  it("counts concurrent attempts before any of them has failed", async () => {
    const { limit } = await make();
    const attempts = Array.from({ length: 100 }, () => limit.attempt("10.0.0.1", "ada"));
    expect(attempts.filter((attempt) => !("retryAfterMs" in attempt))).toHaveLength(5);
  });

  it("caps the delay at 15 minutes, and resets after an hour without failures", async () => {
    const { clock, limit, tryOnce } = await make();
    let longestMs = 0;
    for (let count = 0; count < 60; count++) {
      const waitMs = tryOnce("10.0.0.1", "ada");
      if (typeof waitMs !== "number") continue;
      longestMs = Math.max(longestMs, waitMs);
      await clock.advance(waitMs);
    }
    expect(longestMs).toBe(15 * 60_000);
    await clock.advance(60 * 60_000);
    const attempts = Array.from({ length: 5 }, () => limit.attempt("10.0.0.1", "ada"));
    expect(attempts.every((attempt) => !("retryAfterMs" in attempt))).toBe(true);
  });

  it("lets a user log in from their own address while others guess their password", async () => {
    const { tryOnce } = await make();
    for (let host = 1; host < 250; host++) {
      for (let count = 0; count < 10; count++) tryOnce(`10.0.0.${host}`, "ada");
    }
    expect(tryOnce("10.0.1.1", "ada", "right")).toBe("looked at");
  });

  it("delays a user who mistypes by at most 30 s while others guess their password", async () => {
    const { clock, tryOnce } = await make();
    for (let host = 1; host < 50; host++) tryOnce(`10.0.0.${host}`, "ada");
    expect(tryOnce("10.0.1.1", "ada")).toBe("looked at");
    for (let second = 0; second < 30; second++) {
      await clock.advance(1_000);
      // Other addresses keep trying, which delays only them.
      tryOnce(`10.0.2.${second}`, "ada");
    }
    expect(tryOnce("10.0.1.1", "ada", "right")).toBe("looked at");
  });

  it("limits an attacker with many addresses to one try per address every 30 s", async () => {
    const { clock, tryOnce } = await make();
    let looks = 0;
    for (let second = 0; second < 600; second++) {
      for (let host = 1; host <= 10; host++) if (tryOnce(`10.0.0.${host}`, "ada") === "looked at") looks++;
      await clock.advance(1_000);
    }
    expect(looks).toBeLessThan(10 * (600 / 30 + 10));
  });

  it("does not let others on the same network lock out a user who has logged in there", async () => {
    const { tryOnce } = await make();
    tryOnce("2001:db8::ada", "ada", "right");
    for (let host = 1; host < 100; host++) tryOnce(`2001:db8::${host}`, "ada");
    expect(tryOnce("2001:db8::1:1", "bob")).toBeTypeOf("number");
    expect(tryOnce("2001:db8::ada", "bob")).toBeTypeOf("number");
    expect(tryOnce("2001:db8::ada", "ada", "right")).toBe("looked at");
    // The owner has a limited number of attempts too.
    for (let count = 0; count < 5; count++) tryOnce("2001:db8::ada", "ada");
    expect(tryOnce("2001:db8::ada", "ada", "right")).toBeTypeOf("number");
  });

  it("resets the user's count after a correct password, but not the address's", async () => {
    const { tryOnce } = await make();
    for (let count = 0; count < 4; count++) tryOnce("10.0.0.1", "ada");
    expect(tryOnce("10.0.0.1", "mallory", "right")).toBe("locks");
    expect(tryOnce("10.0.0.1", "ada")).toBe("locks");
    // They can log in under their own name, but that does not reset their failures.
    expect(tryOnce("10.0.0.1", "mallory", "right")).toBe("looked at");
    expect(tryOnce("10.0.0.1", "ada")).toBe(1_000);
  });

  it("does not count an attempt whose password was never checked", async () => {
    const { tryOnce } = await make();
    for (let count = 0; count < 50; count++) {
      expect(tryOnce("10.0.0.1", "ada", "abandoned")).toBe("looked at");
    }
  });

  it("uses bounded memory under a flood of addresses and user names", async () => {
    const { limit, tryOnce } = await make();
    for (let count = 0; count < 20_000; count++)
      tryOnce(`2001:db8:${count.toString(16)}::1`, `user-${count}`);
    expect(limit.size).toBeLessThanOrEqual(4_096 + 1_024);
  });
});

describe("AddressLimit", () => {
  it("blocks only the failing sender after twenty failures, for at most a minute", async () => {
    const clock = new VirtualClock();
    const limit = new AddressLimit({ clock });
    for (let count = 0; count < 19; count++) limit.failed("2001:db8::1");
    expect(limit.retryAfterMs("2001:db8::1")).toBe(0);
    for (let count = 0; count < 100; count++) limit.failed("2001:db8::2");
    expect(limit.retryAfterMs("2001:db8::1")).toBe(60_000);
    expect(limit.retryAfterMs("2001:db8:1::1")).toBe(0);
    await clock.advance(60_000);
    expect(limit.retryAfterMs("2001:db8::1")).toBe(0);
  });

  it("tracks a bounded number of senders", () => {
    const limit = new AddressLimit({ clock: new VirtualClock() }, { maxSenders: 10 });
    for (let host = 0; host < 100; host++) limit.failed(`10.0.0.${host}`);
    expect(limit.size).toBe(10);
  });
});

const ADA = { id: "user-0000000000000000" };

function makeKeyring(code: "UNAUTHENTICATED" | "RESOURCE_EXHAUSTED" = "UNAUTHENTICATED") {
  const clock = new VirtualClock();
  let asked = 0;
  const unlock = async (password: string) => {
    asked++;
    if (password !== "right") throw new MeshError(code, "no");
  };
  const keyring: Keyring = {
    unlockUser: async (_name, password) => {
      await unlock(password);
      return {} as UserKey;
    },
    unlockAuthority: async (_user, password) => {
      await unlock(password);
      return {} as AuthorityKey;
    },
  };
  const limited = limitedKeyring({ clock, keyring });
  const tryOnce = (password: string, name: { id: string } | { userName: string } = ADA) =>
    limited.unlockUser(name, password).then(
      () => "opened",
      (error: unknown) => (error as MeshError).code,
    );
  return { clock, limited, tryOnce, asked: () => asked };
}

describe("limitedKeyring", () => {
  it("delays unlocking a user or the authority after five wrong passwords", async () => {
    const { clock, limited, tryOnce, asked } = makeKeyring();
    for (let count = 0; count < 5; count++) expect(await tryOnce("wrong")).toBe("UNAUTHENTICATED");
    expect(await tryOnce("right")).toBe("RESOURCE_EXHAUSTED");
    await expect(limited.unlockAuthority(ADA.id, "right")).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
    expect(asked()).toBe(5);
    await clock.advance(1_000);
    expect(await tryOnce("right")).toBe("opened");
    expect(await tryOnce("wrong")).toBe("UNAUTHENTICATED");
  });

  it("counts concurrent attempts", async () => {
    const { tryOnce, asked } = makeKeyring();
    await Promise.all(Array.from({ length: 50 }, () => tryOnce("wrong")));
    expect(asked()).toBe(5);
  });

  it("does not count unchecked attempts or logins by name", async () => {
    const busy = makeKeyring("RESOURCE_EXHAUSTED");
    for (let count = 0; count < 20; count++) await busy.tryOnce("wrong");
    expect(busy.asked()).toBe(20);
    const byName = makeKeyring();
    for (let count = 0; count < 20; count++) await byName.tryOnce("wrong", { userName: "ada" });
    expect(byName.asked()).toBe(20);
  });
});
