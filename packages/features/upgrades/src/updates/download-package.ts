import { type StepContext, StepFailure } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import type { SignedPackage } from "../contract/index.ts";
import { explained } from "../machine-upgrade.ts";
import type { CheckerComponents } from "./release-checker.ts";

export interface Download {
  readonly url: string;
  /** The size and hash from the release's description. */
  readonly record: SignedPackage;
  /** The user's edit that lists it as a package of the mesh. A preview has none. */
  readonly edit?: unknown;
}

type Components = Pick<CheckerComponents, "catalogue" | "clock" | "files" | "web">;

/** Enough for 20 kB/s. Without a limit, a server that trickles data would block all upgrades. */
const DOWNLOAD_WITHIN_MS = 2 * 3_600_000;

/** Downloads a package, and lists it in the mesh only if it is the expected file. @throws StepFailure */
export function downloadPackage(
  components: Components,
  download: Download,
  step: StepContext,
): Promise<void> {
  return explained(async () => {
    if (!components.files.has(download.record.sha256)) await storeFile(components, download, step);
    await components.catalogue.store.log.publish(download.edit);
  });
}

async function storeFile(
  { clock, files, web }: Components,
  { record, url }: Download,
  step: StepContext,
): Promise<void> {
  const { bytes, sha256, version } = record;
  const timeout = new AbortController();
  const tooSlow = new MeshError("DEADLINE_EXCEEDED", "The download took more than two hours");
  const timer = clock.setTimer(() => timeout.abort(tooSlow), DOWNLOAD_WITHIN_MS);
  const onProgress = (doneBytes: number) => step.report(`Downloading ${version}`, doneBytes / bytes);
  try {
    const { close, content } = await web.file(url, AbortSignal.any([step.signal, timeout.signal]));
    await files
      .add(content, { bytes, maxBytes: bytes, sha256 }, { signal: step.signal, onProgress })
      .finally(close);
  } catch (error) {
    if (!(error instanceof MeshError) || error.code !== "INVALID_ARGUMENT") throw error;
    const advice =
      "Nothing was installed. Try again later, and tell the release's publisher if it fails again";
    throw new StepFailure(
      `The download is not the file that the release's signature covers. ${error.message}`,
      { advice },
    );
  } finally {
    timer.cancel();
  }
}
