import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import { AddressBook, decodeJson, encodeJson } from "@pi-controller/mesh";
import { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { type CallOrigin, Dispatcher, type MeshNodes } from "@pi-controller/procedures";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type MembershipState, MeshError, type NodeId } from "@pi-controller/schema";
import { gpioUseCases } from "../mesh/gpio-use-cases.ts";
import { ownerProcedures } from "../mesh/owner-procedures.ts";
import type { GpioUseCaseComponents } from "../mesh/ports.ts";
import type { OwnedReservation, OwnGpio, PinOwner } from "../owner/pin-owner.ts";
import { ChangeRing } from "../owner/reporting/change-ring.ts";
import { pinProcedures } from "../procedures.ts";
import { reservationIdOf } from "../reservation-id.ts";
import { recordOf as recordOfLedger } from "./ledger.fixture.ts";
import { evidence } from "./test-users.ts";

const ASKER = "node-asker-0001";
export const CALL_METHOD = "procedures.call";
export const OWNER = "node-owner-0001";
export const ULID = "01ARZ3NDEKTSV4RRFFQ69G5FAV";

/** A node's granted output, with overrides. */
export function recordOf(node: NodeId, given: Partial<ReservationRecord> = {}): ReservationRecord {
  return recordOfLedger(1, {
    id: reservationIdOf(node, ULID),
    ttlMs: 60_000,
    holder: { userName: "ada", userId: "user-ada0000000000000" },
    state: "granted",
    requestedAt: "2026-01-01T00:00:00.000Z",
    grantedAt: "2026-01-01T00:00:00.000Z",
    expiresAt: "2026-01-01T00:01:00.000Z",
    ...given,
  });
}

export const observed = {
  level: "low",
  dutyCycle: null,
  frequencyHz: null,
  stopped: false,
  fault: null,
} as const;

/** A reservation as its owner reports it. */
export function ownedOf(node: NodeId, given: Partial<ReservationRecord> = {}): OwnedReservation {
  return {
    record: recordOf(node, given),
    gpio: 18,
    position: null,
    remainingMs: 59_000,
    observed,
    asOf: "2026-01-01T00:00:01.000Z",
  };
}

const description: OwnGpio = {
  asOf: "2026-01-01T00:00:00.000Z",
  driver: "simulated",
  problem: null,
  header: [],
  pwm: [],
  i2cBuses: [1],
  spiDevices: [],
  limits: { pinMilliamperes: 16, totalMilliamperes: 50, boardMilliwatts: 165, source: "a document" },
  stops: [],
};

/** An owner that accepts and records every request. */
export class RecordingOwner implements PinOwner {
  readonly asked: { readonly operation: string; readonly given: unknown; readonly context?: CallOrigin }[] =
    [];
  /** Awaited before each answer. */
  before: () => Promise<void> = async () => undefined;

  describe() {
    return this.#answer("describe", undefined, undefined, description);
  }
  list(ids: readonly string[] | undefined, context: CallOrigin) {
    return this.#answer("list", { ids }, context, [ownedOf(OWNER)]);
  }
  reserve(request: unknown, context: CallOrigin) {
    return this.#answer("reserve", { request }, context, ownedOf(OWNER));
  }
  renew(id: string, renewal: unknown, context: CallOrigin) {
    return this.#answer("renew", { id, renewal }, context, { id, token: "1.1", remainingMs: 60_000 });
  }
  setMode(id: string, change: unknown, context: CallOrigin) {
    return this.#answer("setMode", { id, change }, context, ownedOf(OWNER));
  }
  amend(request: unknown, context: CallOrigin) {
    return this.#answer("amend", { request }, context, ownedOf(OWNER));
  }
  read(ids: readonly string[], context: CallOrigin) {
    return this.#answer(
      "read",
      { ids },
      context,
      ids.map(() => observed),
    );
  }
  transfer(id: string, transfer: unknown, context: CallOrigin) {
    return this.#answer("transfer", { id, transfer }, context, ownedOf(OWNER));
  }
  rename(id: string, to: unknown, context: CallOrigin) {
    return this.#answer("rename", { id, to }, context, undefined);
  }
  makeSafe(id: string, token: string, context: CallOrigin) {
    return this.#answer("makeSafe", { id, token }, context, undefined);
  }
  stopKeeping(id: string, token: string, context: CallOrigin) {
    return this.#answer("stopKeeping", { id, token }, context, undefined);
  }
  release(id: string, options: unknown, context: CallOrigin) {
    return this.#answer("release", { id, options }, context, undefined);
  }
  write(writes: Parameters<PinOwner["write"]>[0], context: CallOrigin) {
    const results = writes.map(({ id }) => ({ id, observed }));
    return this.#answer("write", { writes }, context, results);
  }
  i2c(id: string, transaction: unknown, context: CallOrigin) {
    return this.#answer("i2c", { id, transaction }, context, { results: [[1]] });
  }
  spi(id: string, transaction: unknown, context: CallOrigin) {
    return this.#answer("spi", { id, transaction }, context, { results: [[1]] });
  }
  scan(bus: number, context: CallOrigin) {
    return this.#answer("scan", { bus }, context, [0x48]);
  }
  stop(request: unknown, context: CallOrigin) {
    return this.#answer("stop", { request }, context, { stops: [] });
  }
  clear(ids: readonly string[] | undefined, context: CallOrigin) {
    return this.#answer("clear", { ids }, context, []);
  }

  async #answer<T>(
    operation: string,
    given: unknown,
    context: CallOrigin | undefined,
    answer: T,
  ): Promise<T> {
    this.asked.push({ operation, given, ...(context === undefined ? {} : { context }) });
    await this.before();
    return answer;
  }
}

/** Two connected peers, one of which has pins. */
export async function exchangeFixture() {
  const clock = new VirtualClock();
  const hub = new SimulatedNetwork({ clock, random: seededRandom(1) });
  let believed: MembershipState = "alive";
  const listeners = new Set<(node: NodeId) => void>();
  const nodes: MeshNodes = {
    all: () => [ASKER, OWNER],
    nameOf: (node) => node,
    stateOf: () => believed,
    observe(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
  const owner = new RecordingOwner();
  const feed = new ChangeRing("1");
  const start = async (id: NodeId) => {
    const { network } = hub.createPeer(id, { addressBook: new AddressBook(), logger: silentLogger });
    await network.start(new AbortController().signal);
    const common = { clock, random: seededRandom(1), logger: silentLogger, network, nodes };
    const audit = { record() {} };
    const procedures = new Dispatcher({ ...common, evidence, audit });
    const gpio = gpioUseCases({ ...common, procedures, feed } as Partial<GpioUseCaseComponents> as never);
    procedures.add([
      ...ownerProcedures(
        async () => owner,
        undefined,
        ({ value }) => "level" in value && value.level === "low",
      ),
      ...pinProcedures(gpio),
    ]);
    return { network, procedures };
  };
  const asker = await start(ASKER);
  const there = await start(OWNER);
  const finish = async <T>(work: Promise<T>): Promise<T> => {
    let isSettled = false;
    const done = work.finally(() => {
      isSettled = true;
    });
    done.catch(() => undefined);
    for (let round = 0; round < 10_000 && !isSettled; round++) await clock.advance(10);
    return done;
  };
  await finish(asker.network.dial({ addresses: [hub.addressOf(OWNER)] }, 1_000));
  return {
    ...asker,
    clock,
    hub,
    nodes,
    /** Sets the owner's membership state as the caller sees it. */
    believe: (state: MembershipState) => {
      believed = state;
      for (const listener of listeners) listener(OWNER);
    },
    there,
    owner,
    feed,
    finish,
    serve: () => there.procedures.serve(),
    /** Stubs the other side's answer. */
    answerWith: (answer: unknown) => {
      const asked: unknown[] = [];
      there.network.handle(CALL_METHOD, async ({ payload }) => {
        asked.push(decodeJson(payload));
        return answer instanceof Uint8Array ? answer : encodeJson(answer);
      });
      return asked;
    },
  };
}

/** The code and message of the thrown error; `done` if there was none. */
export function refusalOf(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => "done",
    (error: unknown) => (error instanceof MeshError ? `${error.code} ${error.message}` : String(error)),
  );
}
