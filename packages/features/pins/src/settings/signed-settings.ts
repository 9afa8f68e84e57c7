import type { MeshContext } from "@pi-controller/feature";
import {
  type OwnCopy,
  VersionedCollection,
  type VersionedCollectionComponents,
} from "@pi-controller/feature/versioned-collection";
import { clearStopOfAll } from "../contract/safety.ts";
import {
  accessTo,
  isCleared,
  isStopKey,
  readStop,
  type Setting,
  settingDigest,
  settingsCollection,
  winsTie,
} from "./setting.ts";

export interface SignedSettingsComponents extends VersionedCollectionComponents, Pick<MeshContext, "calls"> {
  readonly copy: OwnCopy<Setting>;
}

/**
 * Verifies, lists and renews the mesh-wide stops. `AgreedSettings` adopts and restores them itself, because a stop must take effect
 * before it is on the disk.
 */
export function signedSettings(components: SignedSettingsComponents): VersionedCollection<Setting> {
  return new VersionedCollection(components, {
    kind: "pin-setting",
    collection: settingsCollection,
    copy: components.copy,
    digestOf: settingDigest,
    // No key is empty, which hides the old quotas and policy in this collection.
    keyOf: ({ id }) => (isStopKey(id) ? id : ""),
    winsTie,
    rightsOf(setting) {
      const stop = readStop(setting);
      return stop === undefined ? { anyOf: [] } : [accessTo(stop)];
    },
    describe(setting) {
      const stop = readStop(setting);
      if (stop === undefined) return "Malformed pin setting";
      return `${stop.clearedBy === undefined ? "Active" : "Clearing of the"} mesh-wide emergency stop of ${stop.since}`;
    },
    isDeletion: (setting) => readStop(setting) === undefined || isCleared(setting.value),
    removerOf(setting) {
      const stop = readStop(setting);
      return stop && ((call) => components.calls.call(clearStopOfAll, { stops: stop.id }, call));
    },
    conflicts: { isExempt: () => true, contentOf: () => ({}), pageOf: () => "pins" },
  });
}
