// Up to release 0.4.0, a node kept the credentials of its SSH and S3 targets in the file that now has only its folders.
// Sharing them takes the node's key and documents, so they move when the shared targets are first reconciled.
import { canonicalJson } from "@pi-controller/document";
import type { StateMap } from "@pi-controller/feature/state";
import type { TargetSettings } from "../targets/copy-target.ts";

export type FormerFile = Pick<StateMap<TargetSettings>, "all" | "get" | "set">;

interface SharedFile {
  readonly settingsOf: (id: string) => TargetSettings | undefined;
  readonly isListed: (id: string) => boolean;
  readonly create: (id: string, settings: TargetSettings) => Promise<void>;
}

/** Credentials that differ from the shared ones are the newer ones: 0.2.0 has saved them, or a power cut came between the two writes. */
export async function moveServerTargets(former: FormerFile, shared: SharedFile): Promise<void> {
  for (const [id, settings] of former.all()) {
    if (settings.kind === "folder") continue;
    if (canonicalJson(settings) !== canonicalJson(shared.settingsOf(id) ?? null)) {
      if (!shared.isListed(id)) continue;
      await shared.create(id, settings);
    }
    await former.set(id, undefined);
  }
}
