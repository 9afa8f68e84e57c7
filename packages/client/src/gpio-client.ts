import type {
  GpioBatch,
  GpioPolicy,
  GpioQuota,
  GpioStreamQuery,
  GpioWrite,
  gpioQuerySchema,
  i2cTransactionSchema,
  modeChangeSchema,
  Renewal,
  ReservationId,
  reservationRequestSchema,
  spiTransactionSchema,
  Transfer,
} from "@pi-controller/pins/contract";
import * as contract from "@pi-controller/pins/contract";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { CallOptions, ChangeOptions } from "./call-options.ts";
import type { GpioStream, GpioStreamHandlers } from "./gpio-stream.ts";
import type { PinChannel, PinChannelOptions } from "./pin-channel.ts";
import type { ProcedureCalls } from "./procedure-client.ts";

/** The query of `GET /api/v2/pins`; omitted fields get the server's defaults. */
export type GpioListQuery = Partial<Omit<z.input<typeof gpioQuerySchema>, "limit">> & {
  readonly limit?: number;
};

/** The body of `POST /api/v2/pins`. Only node, resource and mode are required. */
export type ReservationTerms = z.input<typeof reservationRequestSchema>;

export type GpioClient = ReturnType<typeof gpioClient>;

/**
 * Pins and devices of all nodes. The holder sends its fencing token with every request. The methods throw MeshError
 * ABORTED if the token is outdated, and UNAVAILABLE if the node with the pin cannot be reached.
 *
 * @param openStream opens the stream of changes of one node
 * @param openChannel opens a channel to the pins of one node
 */
export function gpioClient(
  { callVoid, call }: ProcedureCalls,
  openStream: (query: GpioStreamQuery, handlers: GpioStreamHandlers) => GpioStream,
  openChannel: (node: NodeId, options?: PinChannelOptions) => PinChannel,
) {
  return {
    gpio: {
      list: (query: GpioListQuery = {}, options?: CallOptions) =>
        call(contract.listReservations, query, options),
      /** @throws MeshError NOT_FOUND */
      get: (id: ReservationId, options?: CallOptions) => call(contract.getReservation, { id }, options),
      /**
       * `state` says whether it is granted or queued.
       *
       * @throws MeshError ALREADY_EXISTS when it is taken, FAILED_PRECONDITION, RESOURCE_EXHAUSTED (quota, power)
       */
      reserve: (terms: ReservationTerms, options?: ChangeOptions) =>
        call(contract.reservePin, terms, options),
      /** `pending` is set if the node is offline and will apply the value when it returns. @throws MeshError FAILED_PRECONDITION (stop) */
      write: (id: ReservationId, write: GpioWrite, options?: ChangeOptions) =>
        call(contract.writePin, { ...write, id }, options),
      /** A failed write does not throw: each write has its own result. */
      batch: (batch: GpioBatch, options?: ChangeOptions) => call(contract.writePins, batch, options),
      renew: (id: ReservationId, renewal: Renewal, options?: ChangeOptions) =>
        call(contract.renewPin, { ...renewal, id }, options),
      /** Keeps the reservation, its token and its lease. If it fails, the old mode remains. */
      setMode: (id: ReservationId, change: z.input<typeof modeChangeSchema>, options?: ChangeOptions) =>
        call(contract.setPinMode, { ...change, id }, options),
      transfer: (id: ReservationId, transfer: Transfer, options?: ChangeOptions) =>
        call(contract.transferPin, { ...transfer, id }, options),
      /** Pass `token` to release your own grant, nothing to leave the queue, or `force` to revoke somebody else's. */
      release: (
        id: ReservationId,
        { token, force }: { readonly token?: string; readonly force?: boolean } = {},
        options?: ChangeOptions,
      ) => callVoid(contract.releasePin, { id, token, force: force === true ? "true" : undefined }, options),
      i2c: (id: ReservationId, transaction: z.input<typeof i2cTransactionSchema>, options?: ChangeOptions) =>
        call(contract.transferI2c, { ...transaction, id }, options),
      spi: (id: ReservationId, transaction: z.input<typeof spiTransactionSchema>, options?: ChangeOptions) =>
        call(contract.transferSpi, { ...transaction, id }, options),
      scan: (id: NodeId, bus: number, options?: ChangeOptions) =>
        call(contract.scanI2c, { id, bus: String(bus) }, options),
      /** The header of a node, with the reservations of its pins. */
      node: (id: NodeId, options?: CallOptions) => call(contract.showPins, { id }, options),
      stops: (options?: CallOptions) => call(contract.listStops, {}, options),
      /** Emergency stop. @param id of a node; null: all nodes */
      stop: (id: NodeId | null, reason = "", options?: ChangeOptions) =>
        id === null
          ? call(contract.stopAllPins, { reason }, options)
          : call(contract.stopPins, { id, reason }, options),
      /** @param options.stops ids of the stops to end; by default, the caller's own */
      clear(
        id: NodeId | null,
        { stops, ...options }: ChangeOptions & { readonly stops?: readonly string[] } = {},
      ) {
        const named = stops === undefined ? {} : { stops: stops.join(",") };
        return id === null
          ? call(contract.clearStopOfAll, named, options)
          : call(contract.clearStop, { id, ...named }, options);
      },
      quotas: async (options?: CallOptions) => (await call(contract.listPinQuotas, {}, options)).items,
      setQuota: (quota: GpioQuota, options?: ChangeOptions) => call(contract.setPinQuota, quota, options),
      /** @throws MeshError NOT_FOUND */
      removeQuota: (namespace: string, options?: ChangeOptions) =>
        callVoid(contract.removePinQuota, { namespace }, options),
      policy: (options?: CallOptions) => call(contract.getPinPolicy, {}, options),
      setPolicy: (policy: Partial<GpioPolicy>, options?: ChangeOptions) =>
        call(contract.setPinPolicy, policy, options),
      /** Connects immediately, and reconnects until it is closed. */
      follow: openStream,
      /** Opens a channel for thousands of reads and writes a second. It reconnects until it is closed. */
      connect: openChannel,
    },
  };
}
