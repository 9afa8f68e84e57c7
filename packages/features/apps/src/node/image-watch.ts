import { isDeepStrictEqual } from "node:util";
import { errorMessage, repeat, type Timer } from "@pi-controller/runtime";
import type { NodeComponents } from "./components.ts";
import { usesDigestAsId } from "./images.ts";

/** Soon enough for a node that restarts daily, and late enough for its network to be up. */
const FIRST_CHECK_MS = 15 * 60_000;
const CHECK_EVERY_MS = 24 * 3_600_000;

/** Looks for newer images each day, and removes those that nothing uses. */
export class ImageWatch {
  readonly #components: NodeComponents;
  #timer: Timer | undefined;
  #isLastCheck = false;

  constructor(components: NodeComponents) {
    this.#components = components;
  }

  start(): void {
    const { apps, clock, logger, nodes, registry } = this.#components;
    this.#isLastCheck = false;
    let delayMs = FIRST_CHECK_MS;
    const checkAll = async (): Promise<void> => {
      delayMs = CHECK_EVERY_MS;
      if (this.#isLastCheck) this.stop();
      await this.prune();
      for (const [name, { current }] of apps.all())
        if (current !== undefined && registry.copyOn(registry.get(name), nodes.self) !== undefined)
          await this.check(name);
    };
    this.#timer ??= repeat(
      clock,
      () => delayMs,
      checkAll,
      () => logger.warn({}, "Could not look for newer images of apps"),
    );
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** For a node whose last app has left. One more check removes that app's images. */
  stopAfterNextCheck(): void {
    this.#isLastCheck = true;
  }

  /** Never rejects. */
  async prune(): Promise<void> {
    const { apps, logger, tasks } = this.#components;
    // The helper knows only the last two installations, which a failed update or a new certificate uses up.
    const keep = apps
      .all()
      .flatMap(([, { fenced, previous }]) =>
        fenced === undefined ? Object.values(previous?.images ?? {}) : [],
      )
      .map(({ id }) => id);
    await tasks
      .run({ kind: "prune-images", keep })
      .catch((error: unknown) =>
        logger.info({ reason: errorMessage(error) }, "Could not remove unused images"),
      );
  }

  /** Checks the apps whose image has been uploaded again, which a user expects to see at once. Never rejects. @returns whether there were any */
  async checkUploads(): Promise<boolean> {
    const { apps, logger, nodes, ports, registry } = this.#components;
    let hasFound = false;
    try {
      for (const [name, { current, failedImages = [], outdated = [] }] of apps.all()) {
        if (apps.isBusy(name) || registry.copyOn(registry.get(name), nodes.self) === undefined) continue;
        for (const { reference, upload } of Object.values(current?.images ?? {})) {
          const failed = failedImages.find((each) => each.reference === reference)?.upload ?? null;
          const known = outdated.includes(reference) ? failed : upload;
          if (known === null || ((await ports.images.find(reference))?.digest ?? known) === known) continue;
          await this.check(name);
          hasFound = true;
          break;
        }
      }
    } catch {
      logger.info({}, "Could not look for newer uploads of apps' images");
    }
    return hasFound;
  }

  /** @returns `problem` if a registry could not tell. @throws MeshError NOT_FOUND */
  async check(name: string): Promise<{ hasNewer: boolean; problem: string | null }> {
    const { apps, events, nodes, ports, root, tasks } = this.#components;
    const current = apps.current(name);
    const mask = apps.maskOf(name);
    const images = [...new Map(Object.values(current.images).map((each) => [each.reference, each])).values()];
    const local = (await root.inspectAppNode({ paths: [], images: images.map((each) => each.reference) }))
      .images;
    const outdated: string[] = [];
    /** By reference: the digest or id of its newest version, where that is known. */
    const versions = new Map<string, string>();
    const pinned = new Map<string, string>();
    for (const { id, pin, reference, upload } of images) {
      const newest = await ports.images.find(reference);
      const ownId = local.find((each) => each.reference === reference)?.id ?? id;
      if (newest !== undefined || pin === null) versions.set(reference, newest?.digest ?? ownId);
      if (newest === undefined && pin !== null) pinned.set(reference, pin);
      else if (newest === undefined ? upload === null && ownId !== id : newest.digest !== upload)
        outdated.push(reference);
    }
    const before = apps.get(name).outdated ?? [];
    let problem: string | null = null;
    const remotes = pinned.size === 0 ? [] : await tasks.run({ kind: "look-up", images: [...pinned.keys()] });
    for (const remote of remotes) {
      const { reference } = remote;
      if (remote.state === "available") versions.set(reference, remote.digest);
      const own = local.find((each) => each.reference === reference);
      // An image that was built on the node has a pin too if Docker uses containerd's image store.
      if (
        remote.state === "missing" &&
        own !== undefined &&
        usesDigestAsId(own) &&
        own.id !== pinned.get(reference)
      ) {
        outdated.push(reference);
        continue;
      }
      if (remote.state !== "available")
        problem = mask(`Cannot look up ${reference}: ${remote.reason}`).slice(0, 1_024);
      if (remote.state === "available" ? remote.digest !== pinned.get(reference) : before.includes(reference))
        outdated.push(reference);
    }
    if (apps.get(name).current === current && !isDeepStrictEqual(outdated, before)) {
      await apps.update(name, { outdated });
      for (const image of outdated.filter((each) => !before.includes(each)))
        events.emit("apps.update.available", { node: nodes.self, data: { app: name, image: mask(image) } });
    }
    await this.#forgetReplacedFailures(name, versions);
    return { hasNewer: outdated.length > 0, problem };
  }

  async #forgetReplacedFailures(name: string, newest: ReadonlyMap<string, string>): Promise<void> {
    const { apps } = this.#components;
    const before = apps.get(name).failedImages ?? [];
    const failedImages = before.filter(({ id, pin, reference, upload }) =>
      [id, pin, upload].includes(newest.get(reference) ?? id),
    );
    if (failedImages.length < before.length) await apps.update(name, { failedImages });
  }
}
