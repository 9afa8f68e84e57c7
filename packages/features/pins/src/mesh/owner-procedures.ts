import {
  amendmentSchema,
  busResultSchema,
  fencingTokenSchema,
  i2cTransactionSchema,
  mayBeOff,
  nodeGpioSchema,
  reservationIdSchema,
  reservationRequestSchema,
  spiTransactionSchema,
} from "@pi-controller/hardware/schemas";
import {
  batchSchema,
  demand,
  type Implementation,
  implement,
  pollSchema,
  procedure,
} from "@pi-controller/procedures";
import { type NodeId, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { pinRight } from "../contract/definitions.ts";
import { pinStateDataSchema } from "../contract/schemas/changes.ts";
import {
  modeChangeSchema,
  renewalSchema,
  renewedSchema,
  transferSchema,
} from "../contract/schemas/reservations.ts";
import { stopRequestSchema } from "../contract/schemas/safety.ts";
import type { PinStatesComponents } from "../events/pin-states.ts";
import {
  ownedReservationSchema,
  type PinOwner,
  type PinWrite,
  pinWriteSchema,
  stopAnswerSchema,
  writeResultSchema,
} from "../owner/pin-owner.ts";
import { isIdOf } from "../reservation-id.ts";

const id = reservationIdSchema;
/** An upper bound on an owner's granted and queued reservations. */
const MAX_RESERVATIONS = 4_096;
/** Whoever may reserve a free pin could read it anyway. */
export const MAY_PEEK = { verb: "create", resource: "gpio", namespace: { any: true } } as const;

/** Defines an internal procedure for a `PinOwner` method. The owner checks the caller's rights. */
function ofOwner<Shape extends z.ZodRawShape, Output extends z.ZodType>(
  name: string,
  shape: Shape,
  output: Output,
) {
  return procedure({
    name: `pin-owner.${name}`,
    summary: `Run on the node that owns the pins: ${name}`,
    input: z.strictObject({ node: nodeIdSchema, ...shape }),
    output,
    right: "authenticated",
    at: (input) => (input as { readonly node: NodeId }).node,
    isPart: true,
  });
}

export const pinOwner = {
  describe: {
    ...ofOwner(
      "describe",
      { levels: z.array(z.int().min(0).max(99)).max(64).readonly().optional() },
      nodeGpioSchema.omit({ node: true, nodeName: true, status: true, membership: true }),
    ),
    right: pinRight("get"),
  },
  list: ofOwner(
    "list",
    { ids: z.array(id).max(512).readonly().nullable() },
    z.array(ownedReservationSchema).max(MAX_RESERVATIONS).readonly(),
  ),
  reserve: ofOwner(
    "reserve",
    { request: reservationRequestSchema.omit({ node: true }) },
    ownedReservationSchema,
  ),
  renew: ofOwner("renew", { id, renewal: renewalSchema }, renewedSchema),
  setMode: ofOwner("set-mode", { id, change: modeChangeSchema }, ownedReservationSchema),
  amend: ofOwner(
    "amend",
    { id, token: fencingTokenSchema, amendment: amendmentSchema },
    ownedReservationSchema,
  ),
  transfer: ofOwner(
    "transfer",
    { id, transfer: transferSchema.extend({ force: z.boolean().optional() }) },
    ownedReservationSchema,
  ),
  release: procedure({
    ...ofOwner("release", { id, token: fencingTokenSchema.nullable(), force: z.boolean() }, z.null()),
    turnsOff: () => true,
  }),
  write: procedure({
    ...ofOwner(
      "write",
      { writes: z.array(pinWriteSchema).min(1).max(256).readonly() },
      z.array(writeResultSchema).max(256).readonly(),
    ),
    turnsOff: ({ writes }) => writes.some(({ value }) => mayBeOff(value)),
  }),
  i2c: ofOwner("i2c", { id, transaction: i2cTransactionSchema }, busResultSchema),
  spi: ofOwner("spi", { id, transaction: spiTransactionSchema }, busResultSchema),
  scan: ofOwner(
    "scan",
    { bus: z.int().min(0).max(99), only: z.int().min(0).max(127).optional() },
    z.array(z.int().min(0).max(127)).max(128).readonly(),
  ),
  stop: { ...ofOwner("stop", { request: stopRequestSchema }, stopAnswerSchema), isUrgent: true },
  clear: ofOwner(
    "clear",
    { ids: z.array(z.string().min(1).max(64)).max(1_024).readonly().nullable() },
    stopAnswerSchema.shape.stops,
  ),
} as const;

/**
 * @param owner resolves once this node's owner accepts requests
 * @param ownerToStop resolves once it accepts emergency stops
 * @param isOff as `GpioUseCases.turnsOff`
 */
export function ownerProcedures(
  owner: () => Promise<PinOwner>,
  ownerToStop: () => Promise<Pick<PinOwner, "stop">> = owner,
  isOff: (write: PinWrite) => boolean = () => true,
): readonly Implementation[] {
  return [
    implement(pinOwner.describe, async ({ levels }, { requester }) => {
      if (levels !== undefined) demand(requester, MAY_PEEK);
      const { stoppedPrograms, ...gpio } = await (await owner()).describe(levels);
      const visible = stoppedPrograms?.filter(
        ({ namespace }) => requester.refusal({ verb: "list", resource: "gpio", namespace }) === undefined,
      );
      return { ...gpio, ...(visible && { stoppedPrograms: visible }) };
    }),
    implement(
      pinOwner.list,
      async ({ ids }, context) => (await owner()).list(ids ?? undefined, context),
      (found, { node }) => found.every(({ record }) => isIdOf(node, record.id)),
    ),
    implement(
      pinOwner.reserve,
      async ({ request }, context) => (await owner()).reserve(request, context),
      ({ record }, { node }) => isIdOf(node, record.id),
    ),
    implement(
      pinOwner.renew,
      async ({ id, renewal }, context) => (await owner()).renew(id, renewal, context),
      (renewed, { id }) => renewed.id === id,
    ),
    implement(
      pinOwner.setMode,
      async ({ id, change }, context) => (await owner()).setMode(id, change, context),
      ({ record }, { id }) => record.id === id,
    ),
    implement(
      pinOwner.amend,
      async ({ id, token, amendment }, context) => (await owner()).amend({ id, token, amendment }, context),
      ({ record }, { id }) => record.id === id,
    ),
    implement(
      pinOwner.transfer,
      async ({ id, transfer }, context) => (await owner()).transfer(id, transfer, context),
      ({ record }, { id }) => record.id === id,
    ),
    implement(pinOwner.release, async ({ id, token, force }, context) =>
      (await owner()).release(id, { token: token ?? undefined, force }, context),
    ),
    {
      ...implement(
        pinOwner.write,
        async ({ writes }, context) => (await owner()).write(writes, context),
        (results, { writes }) =>
          results.length === writes.length && results.every(({ id }, index) => id === writes[index]?.id),
      ),
      turnsOff: ({ writes }: z.infer<typeof pinOwner.write.input>) => writes.some(isOff),
    },
    implement(pinOwner.i2c, async ({ id, transaction }, context) =>
      (await owner()).i2c(id, transaction, context),
    ),
    implement(pinOwner.spi, async ({ id, transaction }, context) =>
      (await owner()).spi(id, transaction, context),
    ),
    implement(pinOwner.scan, async ({ bus, only }, context) => (await owner()).scan(bus, context, only)),
    implement(pinOwner.stop, async ({ request }, context) => (await ownerToStop()).stop(request, context)),
    implement(pinOwner.clear, async ({ ids }, context) => (await owner()).clear(ids ?? undefined, context)),
  ];
}

/** Like `watchPins`, but the owner merges fast changes, and answers a cursor of another run with the state of each pin. */
export const pollPinStates = procedure({
  name: "pin-states.poll",
  summary: "Wait for changes of a node's pins, for the event stream",
  input: pollSchema.extend({ node: nodeIdSchema }),
  output: batchSchema(pinStateDataSchema.extend({ timestamp: timestampSchema })),
  right: pinRight("watch"),
  at: ({ node }) => node,
  yields: true,
});

export function pinStatesProcedure(components: PinStatesComponents): Implementation {
  return implement(
    pollPinStates,
    async (poll, context) =>
      (await import("../events/pin-states.ts")).nextPinStates(components, poll, context),
    // A node must not forge changes of another node's reservation.
    ({ changes }, { node }) =>
      changes.every(({ reservation }) => reservation === null || isIdOf(node, reservation)),
  );
}
