import {
  type FencingToken,
  type GpioValue,
  type gpioModeSchema,
  type i2cTransactionSchema,
  type Observed,
  type PinResult,
  type pinRequestSchema,
  pinResultSchemas,
  type Renewed,
  type ReservationId,
  type spiTransactionSchema,
} from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { Channel, ChannelOptions } from "./channel.ts";
import { parseAnswer } from "./open-answers.ts";
import type { ProcedureStreamStatus } from "./procedure-stream.ts";

export type PinChannelOptions = ChannelOptions;

/** A granted reservation, such as the result of `gpio.reserve` or `holdReservation`. */
export interface PinGrant {
  readonly id: ReservationId;
  readonly token: FencingToken | null;
}

type Bytes = PinResult<"i2c">["results"];

/**
 * Fast access to the reserved pins and bus devices of one node. Requests run in the order in which they are made, so you need
 * not wait for one before making the next. They throw MeshError as the methods of `client.gpio` do.
 */
export interface PinChannel {
  read(pin: Pick<PinGrant, "id">): Promise<Observed>;
  /** Reads up to 64 pins at once. */
  readAll(pins: readonly Pick<PinGrant, "id">[]): Promise<readonly Observed[]>;
  write(pin: PinGrant, value: GpioValue): Promise<Observed>;
  /** Writes up to 64 pins at once. @throws the error of the first write that failed; the others are still made */
  writeAll(writes: readonly (readonly [PinGrant, GpioValue])[]): Promise<readonly Observed[]>;
  /** Sends pulses of this width 50 times a second, on a pin in PWM mode. 0 stops them. */
  servo(pin: PinGrant, pulseWidthUs: number): Promise<Observed>;
  setMode(pin: PinGrant, mode: z.input<typeof gpioModeSchema>): Promise<Observed>;
  /** @param ttlMs left out: the lease keeps its length */
  renew(pin: PinGrant, ttlMs?: number): Promise<Renewed>;
  /** @returns the bytes read by each operation; null for a write */
  i2c(device: PinGrant, operations: z.input<typeof i2cTransactionSchema>["operations"]): Promise<Bytes>;
  /** @returns the bytes received in each transfer */
  spi(device: PinGrant, transaction: Omit<z.input<typeof spiTransactionSchema>, "token">): Promise<Bytes>;
  /** Unanswered requests fail with CANCELLED. The reservations are not released. */
  close(): void;
  readonly status: ProcedureStreamStatus;
}

const SERVO_HZ = 50;
const IDEMPOTENT: readonly string[] = ["read", "write", "renew"];

export function pinChannel(channel: Channel): PinChannel {
  async function ask<Request extends z.input<typeof pinRequestSchema>>(
    request: Request,
  ): Promise<PinResult<Request["op"]>> {
    const result = await channel.request(request, IDEMPOTENT.includes(request.op));
    const { data } = parseAnswer<unknown>(pinResultSchemas[request.op], result);
    if (data === undefined) throw invalidResult();
    return data as PinResult<Request["op"]>;
  }
  const readAll: PinChannel["readAll"] = (pins) => ask({ op: "read", ids: pins.map(({ id }) => id) });
  const writeAll: PinChannel["writeAll"] = (writes) =>
    ask({ op: "write", writes: writes.map(([pin, value]) => ({ ...fieldsOf(pin), value })) });
  const write: PinChannel["write"] = (pin, value) => writeAll([[pin, value]]).then(only);
  return {
    read: (pin) => readAll([pin]).then(only),
    readAll,
    write,
    writeAll,
    servo: (pin, pulseWidthUs) =>
      write(pin, { frequencyHz: SERVO_HZ, dutyCycle: (pulseWidthUs * SERVO_HZ) / 1e6 }),
    setMode: (pin, mode) => ask({ op: "mode", ...fieldsOf(pin), mode }),
    renew: (pin, ttlMs) => ask({ op: "renew", ...fieldsOf(pin), ttlMs }),
    i2c: async (device, operations) => (await ask({ op: "i2c", ...fieldsOf(device), operations })).results,
    spi: async (device, transaction) =>
      (await ask({ ...transaction, op: "spi", ...fieldsOf(device) })).results,
    close: () => channel.close(),
    get status() {
      return channel.status;
    },
  };
}

/** The owner refuses the empty token of a reservation that is still queued. */
function fieldsOf({ id, token }: PinGrant): { id: ReservationId; token: string } {
  return { id, token: token ?? "" };
}

function only([state]: readonly Observed[]): Observed {
  if (state === undefined) throw invalidResult();
  return state;
}

function invalidResult(): MeshError {
  return new MeshError("INTERNAL", "The peer sent an invalid result");
}
