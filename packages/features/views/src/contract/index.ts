import { channelReferenceSchema, deviceNameSchema, tileLabelsSchema } from "@pi-controller/device-model";
import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { displayNameSchema, dnsLabelSchema, nodeIdSchema, userNameSchema } from "@pi-controller/schema";
import * as z from "zod";

export const MAX_VIEWS = 50;
/** With `MAX_CHART_LINES`, this keeps a view within one record of the mesh document. */
export const MAX_ITEMS = 64;
export const MAX_CHART_LINES = 6;

const name = dnsLabelSchema.describe("The view's name, such as hall");

const itemFieldsSchema = z.strictObject({
  device: deviceNameSchema.optional().describe("Show this device's tile"),
  readOnly: z.boolean().optional().describe("Show the tile without controls"),
  ...tileLabelsSchema.shape,
  chart: z
    .array(channelReferenceSchema)
    .min(1)
    .max(MAX_CHART_LINES)
    .optional()
    .describe("Show one chart of these devices or channels, such as cellar or cellar.humidity"),
  title: displayNameSchema.optional().describe("The chart's title"),
  range: z
    .enum(["hour", "day", "week", "month", "year"])
    .optional()
    .describe("How far the chart goes back. The default is a day"),
  heading: displayNameSchema.optional().describe("Start a section with this heading"),
});
export type ItemFields = z.infer<typeof itemFieldsSchema>;
/** A device's name is short for its tile. */
export type ViewItem = string | ItemFields;

export const viewSpecSchema = z.strictObject({
  name,
  displayName: displayNameSchema.optional().describe("The title that people see"),
  users: z.array(userNameSchema).max(100).optional().describe("The users who see it first"),
  items: z
    .array(z.union([deviceNameSchema, itemFieldsSchema]))
    .max(MAX_ITEMS)
    .describe("Tiles, charts and headings, in order. A device's name is short for its tile"),
});
export type ViewSpec = z.infer<typeof viewSpecSchema>;

const storedItemSchema = z.object({
  ...itemFieldsSchema.shape,
  icon: itemFieldsSchema.shape.icon.catch(undefined),
});

/** Not strict, so that a later release can add fields and icons. */
export const storedViewSchema = z.object({
  ...viewSpecSchema.shape,
  items: z.array(z.union([deviceNameSchema, storedItemSchema])),
});

/** An arrangement of tiles and charts. */
const viewSchema = storedViewSchema.extend({
  /** The devices and users that it names, but that do not exist. Only for those who may change the view. */
  warnings: z.array(z.string()).optional(),
});
export type View = z.infer<typeof viewSchema>;

export const views = defineResource({
  kind: "views",
  noun: "view",
  limit: MAX_VIEWS,
  spec: viewSpecSchema,
  stored: storedViewSchema,
  shown: viewSchema,
  rights: { list: { verb: "list", resource: "devices", anyName: true } },
  details: {
    list: {
      summary: "List the views, which arrange tiles and charts",
      description:
        "Without the right to get views, you get only your own, with the devices that you may see.",
      http: { fromOtherNodes: true },
    },
    set: {
      description:
        "You also need the rights to see its devices, and to operate those whose tiles are not read-only.",
    },
  },
});
export const {
  list: listViews,
  get: getView,
  set: setView,
  delete: deleteView,
  history: getViewHistory,
  undo: undoView,
} = views.procedures;

export const MAX_TABLETS = 50;

/** With `tablet:`, it must fit the 64 characters of a user's name in records. */
const tabletName = dnsLabelSchema.max(57).describe("The tablet's name, such as kitchen");
const code = z.string().min(1).max(32).describe("The code that the tablet shows");

const tabletSchema = z.object({
  name: tabletName,
  view: name,
  /** Null if that user has been disabled or removed. */
  pairedBy: z.string().nullable(),
  /** Why nodes refuse it. */
  problem: z.string().optional(),
});
export type Tablet = z.infer<typeof tabletSchema>;

const pairingSchema = z.object({ name: tabletName, view: name, keyHash: z.string().max(64) });
export type Pairing = z.infer<typeof pairingSchema>;

const mayList = { verb: "list", resource: "tablets" } as const;
const mayPair = { verb: "create", resource: "tablets" } as const;

/** Only its code proves that a tablet is in the right hands, so nothing but pairing saves one. */
export const tablets = defineResource({
  kind: "tablets",
  noun: "tablet",
  limit: MAX_TABLETS,
  spec: pairingSchema,
  shown: tabletSchema,
  page: "views",
  rights: { list: mayList, get: mayList, save: mayPair },
  changes: "credentials",
  verbs: ["list", "delete", "history", "undo"],
  file: { schema: z.strictObject({ name: tabletName, view: name }), madeBy: "pictl views tablets pair" },
  details: {
    list: { summary: "List the wall tablets" },
    delete: { summary: "Remove a wall tablet, which logs it out", announcement: "removed a wall tablet" },
    undo: {
      summary: "Undo the pairing of a wall tablet",
      description: "A removal cannot be undone: pair the tablet again with its code.",
      announcement: "undid the pairing of a wall tablet",
    },
  },
});
export const { list: listTablets, delete: deleteTablet, history: getTabletHistory } = tablets.procedures;

export const pairTablet = procedure({
  name: "tablets.pair",
  summary: "Pair a wall tablet with a view",
  description:
    "Open /tablet on the tablet to get its code. You also need the rights to see and operate all devices.",
  input: z.strictObject({
    name: tabletName,
    view: name,
    code,
    node: nodeIdSchema.optional().describe("The node that the tablet names, if it is another one"),
  }),
  output: tabletSchema,
  right: mayPair,
  changes: "credentials",
  announcement: "paired a wall tablet",
  errors: ["ALREADY_EXISTS", "NOT_FOUND", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: "/api/v2/tablets", status: 201 },
});
