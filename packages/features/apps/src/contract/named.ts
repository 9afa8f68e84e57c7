import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { appNameSchema } from "./settings.ts";

export const appPath = "/api/v2/apps/{name}";
export const namedSchema = z.strictObject({ name: appNameSchema });
export const instanceSchema = namedSchema.extend({
  node: nodeIdSchema.optional().describe("Which node, for an app that runs on several"),
});
