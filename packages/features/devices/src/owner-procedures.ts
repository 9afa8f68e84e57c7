// Internal requests to the node that a device is wired to. The public procedures find that node by the device's name.
import { deviceStateSchema } from "@pi-controller/device-model";
import { procedure } from "@pi-controller/procedures";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  createDevice,
  createReportUrl,
  deleteDevice,
  liftBlocks,
  reportValues,
  resetDevice,
  setDevice,
  updateDevice,
} from "./contract/index.ts";
import {
  arrivalSchema,
  deviceRecordSchema,
  originalSchema,
  runtimeValuesSchema,
  savedKeySchema,
} from "./records.ts";

const node = nodeIdSchema;
const at = (input: { readonly node: NodeId }): NodeId => input.node;
const ownedSchema = z.object({ record: deviceRecordSchema, state: deviceStateSchema });
export type OwnedDevice = z.infer<typeof ownedSchema>;

export const createAtOwner = procedure({
  name: "device-owner.create",
  summary: "Add a device to this node",
  input: createDevice.input.omit({ allowPending: true, secrets: true }).extend({
    original: originalSchema.optional(),
    values: runtimeValuesSchema.optional(),
    arrival: arrivalSchema.optional(),
  }),
  output: ownedSchema,
  right: createDevice.right,
  at,
});

export const updateAtOwner = procedure({
  name: "device-owner.update",
  summary: "Change a device of this node",
  input: updateDevice.input.omit({ allowPending: true, secrets: true }).extend({ node }),
  output: ownedSchema,
  right: updateDevice.right,
  at,
});

export const checkAtOwner = procedure({
  name: "device-owner.check",
  summary: "Check that this node has the pins and addresses for a device",
  input: z.strictObject({ node, record: deviceRecordSchema, movedFrom: node.optional() }),
  output: z.null(),
  right: "authenticated",
  effect: "read",
  at,
});

export const deleteAtOwner = procedure({
  name: "device-owner.delete",
  summary: "Delete a device of this node",
  input: z.strictObject({
    name: deleteDevice.input.shape.name,
    node,
    /** False while another node has a device of this name. */
    endsGrants: z.boolean().optional(),
  }),
  output: z.null(),
  right: deleteDevice.right,
  at,
});

export const setAtOwner = procedure({
  name: "device-owner.set",
  summary: "Operate a device of this node",
  input: setDevice.input.extend({ node }),
  output: deviceStateSchema,
  right: setDevice.right,
  turnsOff: (input) => setDevice.turnsOff?.(input) === true,
  at,
});

export const resetAtOwner = procedure({
  name: "device-owner.reset",
  summary: "Reset a tripped device of this node",
  input: resetDevice.input.extend({ node }),
  output: deviceStateSchema,
  right: resetDevice.right,
  at,
});

export const liftAtOwner = procedure({
  name: "device-owner.lift",
  summary: "Lift the blocks of a device of this node",
  input: liftBlocks.input.extend({ node }),
  output: deviceStateSchema,
  right: liftBlocks.right,
  at,
});

export const reportAtOwner = procedure({
  name: "device-owner.report",
  summary: "Report values to a sensor of this node",
  input: reportValues.input.extend({ node }),
  output: deviceStateSchema,
  right: reportValues.right,
  isPart: true,
  at,
});

export const adoptKeyAtOwner = procedure({
  name: "device-owner.adopt-url",
  summary: "Give a sensor its saved report URL",
  input: z.strictObject({
    name: savedKeySchema.shape.name,
    node,
    saved: savedKeySchema.pick({ sha256: true, createdAt: true }),
  }),
  output: z.null(),
  right: createReportUrl.right,
  at,
});
