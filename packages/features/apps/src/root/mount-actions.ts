// The helper's actions on mounts. They look at any path of the node, so they need the owner's permission for apps.

import type { RootAccess } from "@pi-controller/hosts";
import { systemClock } from "@pi-controller/runtime";
import type * as z from "zod";
import { abandonMissingParts, checkActivation } from "./activation.ts";
import { dataOf } from "./data.ts";
import type { keptInput, lossInput, MountQuery } from "./inputs.ts";
import { inspectMounts } from "./mount-list.ts";
import { siteOf } from "./mount-site.ts";
import { requireAllowed } from "./permission.ts";
import { activationFile, placesOf } from "./places.ts";
import { acceptLoss } from "./presence.ts";
import type { InspectedMount } from "./results.ts";

export async function inspectAppMounts(access: RootAccess, query: MountQuery): Promise<InspectedMount[]> {
  await requireAllowed(access);
  return inspectMounts(siteOf(access, query.app, query.adopted), query);
}

export async function checkKeptAppData(
  access: RootAccess,
  { app, kept, next }: z.infer<typeof keptInput>,
): Promise<void> {
  await requireAllowed(access);
  await checkActivation(dataOf({ access, clock: systemClock() }, app, next), kept);
}

export async function acceptAppDataLoss(
  access: RootAccess,
  { app, kept }: z.infer<typeof lossInput>,
): Promise<string[]> {
  await requireAllowed(access);
  const abandoned = await abandonMissingParts(dataOf({ access, clock: systemClock() }, app), kept);
  // Halfway through a swap, every mount looks emptied.
  if (await access.exists(activationFile(placesOf(app).folder))) return abandoned;
  return [...(await acceptLoss(siteOf(access, app))), ...abandoned];
}
