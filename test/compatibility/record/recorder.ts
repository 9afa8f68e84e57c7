import type { Cleanup } from "../../support/peer-process.ts";
import type { BuiltRelease } from "../build-release.ts";
import { type Recordings, recordings } from "../releases.ts";

export interface RecorderContext extends BuiltRelease {
  readonly commit: string;
  readonly cleanup: Cleanup;
}

/** Runs a release. @returns the content of one recorded file */
export type Recorder<Content> = (context: RecorderContext) => Promise<Content>;

/** The steps to play: those in the release's own file, or for a new release those of the latest one. */
export function scriptOf<File extends keyof Recordings>(commit: string, file: File): Recordings[File] {
  const all = recordings(file);
  const script = all.find((each) => each.commit === commit) ?? all.at(-1);
  if (script === undefined) throw new Error(`No release has a ${file}`);
  return script.recorded;
}
