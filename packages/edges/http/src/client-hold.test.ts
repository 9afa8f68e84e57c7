import { type GpioClient, holdReservation, keepReservation } from "@pi-controller/client";
import type { GpioView } from "@pi-controller/pins/contract";
import { gpioView, TOKEN } from "@pi-controller/pins/testing";
import { seededRandom, sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { nodeId } from "./testing/samples.ts";

const terms = { node: nodeId(1), resource: "GPIO18", mode: { kind: "output" }, ttlMs: 3_000 } as const;

/** The owner of one pin as a client sees it, over a link that can be cut. */
class OnePin {
  readonly #clock: VirtualClock;
  readonly #ttlMs: number | null;
  readonly calls: string[] = [];
  readonly keys: (string | undefined)[] = [];
  /** If set, requests fail with this error from the link or the owner. */
  failure: ErrorCode | undefined;
  view: GpioView;
  #endsMs = 0;

  constructor(clock: VirtualClock, ttlMs: number | null = terms.ttlMs) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
    this.view = { ...gpioView(0), ttlMs };
  }

  get remainingMs(): number | null {
    return this.#ttlMs === null ? null : this.#endsMs - this.#clock.monotonic();
  }

  grant(): void {
    this.#endsMs = this.#clock.monotonic() + (this.#ttlMs ?? 0);
    this.view = { ...this.view, state: "granted", token: TOKEN, remainingMs: this.remainingMs };
  }

  client(): GpioClient {
    const call = (name: string) => {
      this.calls.push(name);
      if (this.failure !== undefined) throw new MeshError(this.failure, `It is ${this.failure}`);
    };
    const some: Partial<GpioClient["gpio"]> = {
      reserve: async (_terms, options) => {
        this.keys.push(options?.idempotencyKey);
        call("reserve");
        if (this.view.state === "granted") this.grant();
        return this.view;
      },
      get: async () => {
        call("get");
        return { ...this.view, remainingMs: this.remainingMs };
      },
      renew: async (id, { token }) => {
        call("renew");
        if ((this.remainingMs ?? 0) <= 0) throw new MeshError("ABORTED", "The term is over");
        this.grant();
        return { id, token, remainingMs: this.remainingMs };
      },
      write: async () => {
        call("write");
        return this.view;
      },
      release: async (_id, options) => call(`release ${options?.token ?? "without a token"}`),
    };
    return { gpio: some as GpioClient["gpio"] };
  }
}

interface Setting {
  readonly ttlMs?: number | null;
  readonly waiting?: boolean;
  readonly failure?: ErrorCode;
  readonly signal?: AbortSignal;
}

function held(options: Setting = {}) {
  const clock = new VirtualClock();
  const pin = new OnePin(clock, options.ttlMs === undefined ? terms.ttlMs : options.ttlMs);
  if (options.waiting) pin.view = { ...pin.view, state: "waiting", token: null, remainingMs: null };
  pin.failure = options.failure;
  const lost: string[] = [];
  const holding = holdReservation(pin.client(), terms, {
    clock,
    random: seededRandom(1),
    onLost: ({ code }) => lost.push(code),
    ...(options.signal === undefined ? {} : { signal: options.signal }),
  });
  return { clock, pin, lost, holding };
}

const count = ({ calls }: OnePin, name: string) => calls.filter((call) => call === name).length;

describe("a held reservation", () => {
  it("is renewed three times per lease until it is released", async () => {
    const { clock, pin, lost, holding } = held();
    const reservation = await holding;
    await clock.advance(30_000);
    expect(count(pin, "renew")).toBe(30);
    expect(reservation.isHeld).toBe(true);
    await reservation.write({ level: "high" });
    await reservation.release();
    expect(pin.calls.at(-1)).toBe(`release ${TOKEN}`);
    await clock.advance(30_000);
    expect([count(pin, "renew"), reservation.isHeld, lost]).toEqual([30, false, []]);
    await expect(reservation.write({ level: "low" })).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });

  it("survives an outage that is shorter than its lease", async () => {
    const { clock, pin, lost, holding } = held();
    const reservation = await holding;
    pin.failure = "UNAVAILABLE";
    await clock.advance(2_500);
    pin.failure = undefined;
    await clock.advance(10_000);
    expect([reservation.isHeld, lost]).toEqual([true, []]);
  });

  it("is kept by renewals that each take half of its lease", async () => {
    const clock = new VirtualClock();
    const { gpio } = new OnePin(clock).client();
    const renew: typeof gpio.renew = async (id, renewal, { timeoutMs = 0 } = {}) => {
      await sleep(clock, Math.min(timeoutMs, 1_500));
      if (timeoutMs < 1_500) throw new MeshError("DEADLINE_EXCEEDED", "No response");
      return gpio.renew(id, renewal);
    };
    const reservation = await holdReservation({ gpio: { ...gpio, renew } }, terms, { clock });
    await clock.advance(30_000);
    expect(reservation.isHeld).toBe(true);
  });

  it("is reported lost once, when its lease expires during an outage", async () => {
    const { clock, pin, lost, holding } = held();
    const reservation = await holding;
    pin.failure = "UNAVAILABLE";
    await clock.advance(2_900);
    expect(lost).toEqual([]);
    await clock.advance(100);
    expect([reservation.isHeld, lost]).toEqual([false, ["DEADLINE_EXCEEDED"]]);
    const before = pin.calls.length;
    await clock.advance(60_000);
    expect([lost.length, pin.calls.length]).toEqual([1, before]);
  });

  it.each(["ABORTED", "NOT_FOUND", "PERMISSION_DENIED", "UNAUTHENTICATED"] as const)(
    "is lost immediately when a renewal fails with %s",
    async (code) => {
      const { clock, pin, lost, holding } = held();
      await holding;
      pin.failure = code;
      await clock.advance(1_000);
      expect(lost).toEqual([code]);
    },
  );

  it("is lost when a write fails with ABORTED", async () => {
    const { pin, lost, holding } = held();
    const reservation = await holding;
    pin.failure = "ABORTED";
    await expect(reservation.write({ level: "high" })).rejects.toMatchObject({ code: "ABORTED" });
    expect([reservation.isHeld, lost]).toEqual([false, ["ABORTED"]]);
  });

  it("is not lost by a write that fails for another reason", async () => {
    const { pin, lost, holding } = held();
    const reservation = await holding;
    pin.failure = "FAILED_PRECONDITION";
    await expect(reservation.write({ level: "high" })).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect([reservation.isHeld, lost]).toEqual([true, []]);
  });

  it("is not renewed if it has no lease", async () => {
    const { clock, pin, lost, holding } = held({ ttlMs: null });
    const reservation = await holding;
    await clock.advance(86_400_000);
    expect([reservation.isHeld, pin.calls, lost]).toEqual([true, ["reserve"], []]);
  });

  it("waits in the queue, and starts its lease when granted", async () => {
    const { clock, pin, lost, holding } = held({ waiting: true });
    await clock.advance(60_000);
    expect(count(pin, "renew")).toBe(0);
    pin.grant();
    await clock.advance(1_000);
    const reservation = await holding;
    expect(reservation.view).toMatchObject({ state: "granted", token: TOKEN });
    await clock.advance(60_000);
    expect([reservation.isHeld, lost]).toEqual([true, []]);
  });

  it("leaves the queue when its signal aborts", async () => {
    const controller = new AbortController();
    const { clock, pin, holding } = held({ waiting: true, signal: controller.signal });
    await clock.advance(5_000);
    controller.abort();
    await expect(holding).rejects.toMatchObject({ code: "CANCELLED" });
    expect(pin.calls.at(-1)).toBe("release without a token");
  });

  it("fails with DEADLINE_EXCEEDED if it times out in the queue", async () => {
    const { clock, pin, holding } = held({ waiting: true });
    await clock.advance(5_000);
    pin.failure = "NOT_FOUND";
    const refused = expect(holding).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
    await clock.advance(1_000);
    await refused;
  });

  it("is retried with the same idempotency key after a timeout", async () => {
    const { clock, pin, holding } = held({ failure: "DEADLINE_EXCEEDED" });
    await clock.advance(400);
    pin.failure = undefined;
    await clock.advance(1_000);
    expect((await holding).isHeld).toBe(true);
    expect(pin.keys).toHaveLength(2);
    expect(new Set(pin.keys).size).toBe(1);
    const refused = held({ failure: "UNAVAILABLE" });
    const gaveUp = expect(refused.holding).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await refused.clock.advance(10_000);
    await gaveUp;
    expect(refused.pin.keys).toHaveLength(3);
  });

  it("is released when its signal aborts, and reports a failed release", async () => {
    const controller = new AbortController();
    const { clock, pin, lost, holding } = held({ signal: controller.signal });
    const reservation = await holding;
    pin.failure = "UNAVAILABLE";
    controller.abort();
    await clock.advance(10);
    expect(pin.calls.at(-1)).toBe(`release ${TOKEN}`);
    expect([reservation.isHeld, lost]).toEqual([false, ["UNAVAILABLE"]]);
  });
});

describe("keepReservation", () => {
  it("renews immediately, and then before each expiry", async () => {
    const clock = new VirtualClock();
    const pin = new OnePin(clock);
    pin.grant();
    await clock.advance(2_500);
    const kept = await keepReservation(pin.client(), pin.view, { clock });
    expect(pin.calls).toEqual(["renew"]);
    await clock.advance(9_000);
    expect([kept.isHeld, count(pin, "renew")]).toEqual([true, 10]);
    kept.letGo();
    await clock.advance(9_000);
    expect([kept.isHeld, count(pin, "renew"), count(pin, `release ${TOKEN}`)]).toEqual([false, 10, 0]);
  });

  it("rejects a reservation that is not granted yet", async () => {
    const clock = new VirtualClock();
    const pin = new OnePin(clock);
    const waiting = { ...pin.view, state: "waiting" as const, token: null };
    await expect(keepReservation(pin.client(), waiting, { clock })).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
    });
  });
});

describe("a queued reservation", () => {
  it("calls onWaiting once before it is granted", async () => {
    const clock = new VirtualClock();
    const pin = new OnePin(clock);
    pin.view = { ...pin.view, state: "waiting", token: null, remainingMs: null };
    const told: string[] = [];
    const holding = holdReservation(pin.client(), terms, {
      clock,
      onWaiting: ({ state }) => told.push(state),
    });
    await clock.advance(0);
    expect(told).toEqual(["waiting"]);
    pin.grant();
    await clock.advance(1_000);
    expect((await holding).isHeld).toBe(true);
    expect(told).toEqual(["waiting"]);
  });
});
