// Gives a revision's files to the root helper.
import type { Bundle } from "../bundle.ts";
import type { AppFile } from "../contract/index.ts";
import { type Resolution, readComposeOutput } from "../plan/index.ts";
import type { AppsClient } from "../root/index.ts";

/** In base64. A request to the helper has room for this, and for the files' names. */
const BATCH_LENGTH = 96 * 1_024;

export interface RevisionFiles extends Pick<Bundle, "composeFiles" | "files" | "profiles"> {
  readonly app: string;
  readonly digest: string;
}

/** A boot forgets staged files, so call it before each use. */
export async function stage(root: AppsClient, { app, digest, files }: RevisionFiles): Promise<void> {
  let batch: AppFile[] = [];
  for (const file of files) {
    if ([...batch, file].reduce((sum, { content }) => sum + content.length, 0) > BATCH_LENGTH) {
      await root.stageAppFiles({ app, digest, files: batch });
      batch = [];
    }
    batch.push(file);
  }
  await root.stageAppFiles({ app, digest, files: batch });
}

/** Has Compose resolve staged or installed files. The result contains secrets. */
export async function resolve(
  root: AppsClient,
  { app, composeFiles, digest, profiles }: RevisionFiles,
): Promise<Resolution> {
  return readComposeOutput(await root.resolveApp({ app, composeFiles, digest, profiles }));
}
