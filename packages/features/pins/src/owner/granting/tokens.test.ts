import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS } from "@pi-controller/schema";
import { beforeEach, describe, expect, it } from "vitest";
import { compareTokens, parseToken } from "../../ledger/token.ts";
import { Tokens } from "./tokens.ts";

let clock: VirtualClock;
let clockErrorMs: number;
/** The file `boot-epoch`. */
let card: { epoch: number; writes: number; isBroken: boolean };

beforeEach(() => {
  clock = new VirtualClock();
  clockErrorMs = 0;
  card = { epoch: 0, writes: 0, isBroken: false };
});

function start(): Tokens {
  const saveBootEpoch = async (epoch: number) => {
    if (card.isBroken) throw new Error("EIO");
    card = { ...card, epoch, writes: card.writes + 1 };
  };
  const trustedNow = () => clock.now() + clockErrorMs;
  return new Tokens({ clock, saveBootEpoch, trustedNow }, { bootEpoch: ++card.epoch });
}

async function grant(tokens: Tokens): Promise<string> {
  await tokens.prepare();
  await clock.advance(2_000);
  return tokens.next();
}

describe("Tokens", () => {
  it("keeps increasing after an old copy of the card is restored", async () => {
    await grant(start());
    const copy = { ...card };
    await grant(start());
    const lost = await grant(start());
    card = copy;
    expect(compareTokens(await grant(start()), lost)).toBeGreaterThan(0);
  });

  it("saves the epoch before the first token, so that the next run continues above it", async () => {
    const { bootEpoch } = parseToken(await grant(start()));
    expect(card.epoch).toBe(bootEpoch);
  });

  it("writes to the card once per run, and only if it grants something", async () => {
    const tokens = start();
    expect(card.writes).toBe(0);
    for (let count = 0; count < 20; count++) await grant(tokens);
    expect(card.writes).toBe(1);
  });

  it("keeps increasing when the clock is set back", async () => {
    const before = await grant(start());
    clockErrorMs = -DAY_MS;
    expect(compareTokens(await grant(start()), before)).toBeGreaterThan(0);
  });

  it("catches up once a card copy that booted with a stale clock learns the time", async () => {
    const copy = { ...card };
    const lost = await grant(start());
    card = copy;
    clockErrorMs = -DAY_MS;
    const tokens = start();
    await grant(tokens);
    clockErrorMs = 0;
    expect(compareTokens(await grant(tokens), lost)).toBeGreaterThan(0);
  });

  it("does not repeat a token on a card copy whose epoch a wrong clock put in the future", async () => {
    clockErrorMs = 365 * DAY_MS;
    await grant(start());
    clockErrorMs = 0;
    const copy = { ...card };
    const lost = await grant(start());
    card = copy;
    expect(compareTokens(await grant(start()), lost)).toBeGreaterThan(0);
  });

  it("moves past the epoch of a record from a lost run", async () => {
    const tokens = start();
    const { bootEpoch } = parseToken(await grant(tokens));
    tokens.observe({ token: `${bootEpoch + 50}.1` } as ReservationRecord);
    expect(parseToken(await grant(tokens)).bootEpoch).toBe(bootEpoch + 51);
  });

  it("reports a full disk", async () => {
    const saveBootEpoch = () => Promise.reject(Object.assign(new Error("no space"), { code: "ENOSPC" }));
    const tokens = new Tokens({ clock, saveBootEpoch, trustedNow: () => clock.now() }, { bootEpoch: 1 });
    await expect(tokens.prepare()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  });

  it("issues no token while the epoch cannot be saved", async () => {
    const tokens = start();
    card.isBroken = true;
    await expect(grant(tokens)).rejects.toMatchObject({ code: "UNAVAILABLE" });
    card.isBroken = false;
    expect(parseToken(await grant(tokens)).bootEpoch).toBe(card.epoch);
  });
});
