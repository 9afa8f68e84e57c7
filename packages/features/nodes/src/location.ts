import { isDeepStrictEqual } from "node:util";
import { defineCollection } from "@pi-controller/document";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { type CallContext, endDryRun, implement, withDryRun } from "@pi-controller/procedures";
import type { manifest } from "@pi-controller/roster/manifest";
import type { Unsubscribe } from "@pi-controller/runtime";
import {
  fieldError,
  LOCATION_FORM,
  locationSchema,
  locationText,
  type MeshLocation,
  readLocation,
} from "@pi-controller/schema";
import * as z from "zod";
import { clearLocation, getLocation, type LocationView, setLocation } from "./contract/index.ts";
import { meshSetting } from "./mesh-setting.ts";

export const locationCollection = defineCollection({
  name: "location",
  backup: { part: "location" },
  schema: z.object({ location: locationSchema, signature: z.string().max(8_192) }),
});

export interface LocationFeature extends Feature {
  readonly current: () => MeshLocation | undefined;
  /** Calls back when it has changed, or has been loaded. */
  readonly observe: (listener: () => void) => Unsubscribe;
}

/** The mesh's location. It is personal data, so events and the list of signatures leave out the coordinates. */
export function locationFeature(context: FeatureContext<typeof manifest>): LocationFeature {
  const { calls, events, nodes } = context;
  const setting = meshSetting(context, {
    collection: locationCollection,
    noun: "location",
    describe: () => "Location",
    restore: ({ location }, call) => calls.call(setLocation, { location: locationText(location) }, call),
  });
  const current = () => setting.current()?.location;

  async function view(): Promise<LocationView> {
    const location = current() ?? null;
    const timeZone = context.timeZone() ?? null;
    if (location !== null || timeZone === null) return { location, timeZone, suggestion: null };
    const { principalCity } = await import("./principal-city.ts");
    return { location, timeZone, suggestion: await principalCity(timeZone) };
  }

  async function set(location: MeshLocation | undefined, call: CallContext): Promise<void> {
    const isChanged = !isDeepStrictEqual(location, current());
    await setting.set(location && { location }, call);
    const data = { by: call.requester.userName };
    if (isChanged)
      events.emit("mesh.location.changed", { node: nodes.self, data, correlationId: call.correlationId });
  }

  return {
    current,
    observe: setting.observe,
    procedures: [
      implement(getLocation, (_, call) => {
        setting.tellRevision(call);
        return view();
      }),
      withDryRun(
        implement(setLocation, async (input, call) => {
          const location = readLocation(input.location);
          if (location === undefined)
            throw fieldError("Invalid location: location", "location", LOCATION_FORM);
          endDryRun(call);
          await set(location, call);
          return view();
        }),
      ),
      implement(clearLocation, (_, call) => set(undefined, call)),
    ],
    services: setting.services,
    signedRecords: [setting.records],
    conflicts: () => setting.records.conflicts(),
    backupParts: [locationBackupPart(current)],
  };
}

/** It has no `restore`, because the record needs the signature of a user who is logged in. */
function locationBackupPart(current: () => MeshLocation | undefined): BackupPart<MeshLocation> {
  const name = "location";
  return {
    name,
    description: "The mesh's location",
    schema: locationSchema,
    save: current,
    compare(saved, { calls, context }) {
      const existing = current();
      const location = locationText(saved);
      const now = existing === undefined ? "none" : locationText(existing);
      const apply = () => calls.call(setLocation, { location }, context);
      return {
        names: [name],
        differences: location === now ? [] : [{ name, change: `${location}, now ${now}`, apply }],
      };
    },
  };
}
