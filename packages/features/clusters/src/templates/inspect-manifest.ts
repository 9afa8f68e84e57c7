import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { SerialQueue } from "@pi-controller/runtime";
import { listObjects, type ManifestObjects, SEPARATOR } from "./manifest-objects.ts";

/** The parser cannot pause within an object, and needs seconds for a large custom resource definition. */
const MAX_CHARACTERS_ON_MAIN_THREAD = 16 * 1_024;

/** The worker script is next to this file in the source tree, and one directory above this chunk in the bundle. */
const PROGRAM = import.meta.url.endsWith(".ts") ? "manifest-thread.ts" : "../manifest-thread.mjs";

/** One thread at a time, because each has a heap of its own. */
const threads = new SerialQueue();

/**
 * Lists the objects of a Kubernetes manifest, on another thread if one of them is large.
 *
 * @throws Error if the thread cannot start, or runs out of memory
 */
export function inspectManifest(text: string): Promise<ManifestObjects> {
  if (text.split(SEPARATOR).every(({ length }) => length <= MAX_CHARACTERS_ON_MAIN_THREAD))
    return listObjects(text);
  return threads.run(async () => {
    const [result] = await once(
      new Worker(new URL(PROGRAM, import.meta.url), { workerData: text, name: "manifest" }),
      "message",
    );
    return result as ManifestObjects;
  });
}
