import { hash, randomBytes } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Timer } from "@pi-controller/runtime";
import type { AppsComponents } from "../components.ts";
import type { Resolution } from "../plan/index.ts";
import { type RevisionFiles, resolve, stage } from "./revision-files.ts";

/** Long enough for a person to read a plan and confirm it. */
const REMEMBER_MS = 120_000;
const MAX_REMEMBERED = 4;

/** Caches the configurations that Compose resolves. One deployment asks up to three times, and each answer takes a Pi a second. */
export class Resolver {
  readonly #components: Pick<AppsComponents, "clock" | "root">;
  /** By the hash of the files, oldest first. */
  readonly #recent = new Map<string, { readonly resolution: Resolution; readonly expiry: Timer }>();

  constructor(components: Pick<AppsComponents, "clock" | "root">) {
    this.#components = components;
  }

  stop(): void {
    for (const key of this.#recent.keys()) this.#forget(key);
  }

  /** It leaves no file behind. The result contains secrets. @throws MeshError PERMISSION_DENIED unless the node allows apps */
  async resolve({ app, composeFiles, files, profiles }: Omit<RevisionFiles, "digest">): Promise<Resolution> {
    const { clock, root } = this.#components;
    const key = hash("sha256", canonicalJson({ app, composeFiles, files, profiles }));
    const known = this.#recent.get(key);
    if (known !== undefined) return known.resolution;
    // A name of its own, so that two plans of the same files do not remove each other's.
    const revision = { app, composeFiles, files, profiles, digest: randomBytes(32).toString("hex") };
    try {
      await stage(root, revision);
      const resolution = await resolve(root, revision);
      // Failures are not cached, because they may be temporary.
      if (resolution.config === undefined) return resolution;
      this.#forget(key);
      this.#recent.set(key, { resolution, expiry: clock.setTimer(() => this.#forget(key), REMEMBER_MS) });
      for (const old of [...this.#recent.keys()].slice(0, -MAX_REMEMBERED)) this.#forget(old);
      return resolution;
    } finally {
      await root.unstageAppFiles({ app, digest: revision.digest }).catch(() => undefined);
    }
  }

  #forget(key: string): void {
    this.#recent.get(key)?.expiry.cancel();
    this.#recent.delete(key);
  }
}
