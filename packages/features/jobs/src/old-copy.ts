import type { MeshContext } from "@pi-controller/feature";
import { backgroundService, type Service } from "@pi-controller/runtime";

export interface OldCopyContext extends Pick<MeshContext, "clock" | "isCardChanged" | "now"> {
  readonly documentSync: Pick<MeshContext["documentSync"], "observeNewerCopy">;
}

export interface OldCopyWatch extends Service {
  /** If this node has started from a copy of its card: the time of that start, up to which it may have run anything. Else 0. */
  readonly forgottenUntilMs: () => number;
}

/** Notices that the job database may lack runs. Start it before the network. */
export function oldCopyWatch({ clock, documentSync, isCardChanged, now }: OldCopyContext): OldCopyWatch {
  let isOldCopy = isCardChanged;
  let startedAtMs = 0;
  const service = backgroundService("old copies of the job database", (subscriptions) => {
    startedAtMs = clock.monotonic();
    subscriptions.add(
      documentSync.observeNewerCopy(async () => {
        isOldCopy = true;
      }),
    );
  });
  // Counted back from now, because a Pi starts with the time of its image.
  const forgottenUntilMs = () => (isOldCopy ? Math.floor(now() - (clock.monotonic() - startedAtMs)) : 0);
  return { ...service, forgottenUntilMs };
}
