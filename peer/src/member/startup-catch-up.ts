import { CATCH_UP_AFTER_BOOT, catchUpWithMesh, type MeshCatchUpComponents } from "@pi-controller/document";
import { type Service, sleep } from "@pi-controller/runtime";

/** Statements and signed records are verified in the background, shortly after they have arrived. */
const VERIFY_MS = 500;

export interface StartupCatchUp extends Service {
  /** See `MeshContext.caughtUp`. */
  readonly caughtUp: Promise<void>;
  /** Whether `caughtUp` has resolved. */
  readonly isCaughtUp: () => boolean;
}

/** The one wait for the mesh that all features share. Start it once the peer looks for the other members. */
export function startupCatchUp(components: MeshCatchUpComponents): StartupCatchUp {
  const { promise, resolve } = Promise.withResolvers<void>();
  let isCaughtUp = false;
  void promise.then(() => {
    isCaughtUp = true;
  });
  const stopping = new AbortController();
  async function catchUp(signal: AbortSignal): Promise<void> {
    if (components.otherMembers().length === 0) return;
    if (await catchUpWithMesh(components, CATCH_UP_AFTER_BOOT, signal))
      await sleep(components.clock, VERIFY_MS, signal);
  }
  return {
    name: "catching up with the mesh",
    caughtUp: promise,
    isCaughtUp: () => isCaughtUp,
    async start() {
      // It rejects only when the peer stops, and then nothing may start any more.
      catchUp(stopping.signal).then(resolve, () => undefined);
    },
    stop: async () => stopping.abort(),
  };
}
